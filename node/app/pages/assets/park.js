// Signed-in users see more than the public stream carries, so their park page is polled instead.

setInterval(async () => {
  const place = document.getElementById("overview");
  if (!place || document.hidden) return;
  const text = await fetch(location.href, { signal: abortAfter(10_000) })
    .then((response) => response.text())
    .catch(() => "");
  const update = new DOMParser().parseFromString(text, "text/html").getElementById("overview");
  document.getElementById("silent")?.toggleAttribute("hidden", update !== null);
  const isInUse = place.matches(":focus-within") || !document.getSelection()?.isCollapsed;
  if (update?.dataset.live) location.reload();
  else if (update && !isInUse) place.replaceChildren(...update.childNodes);
}, 5_000);
