// Signed-in users see more than the public stream carries, so their park page is polled instead.

setInterval(async () => {
  const place = document.getElementById("overview");
  if (!place || document.hidden) return;
  const text = await fetch(location.href, { signal: abortAfter(10_000) })
    .then((response) => response.text())
    .catch(() => "");
  const update = new DOMParser().parseFromString(text, "text/html").getElementById("overview");
  document.getElementById("silent")?.toggleAttribute("hidden", update !== null);
  if (update?.dataset.live) location.reload();
  else if (update) showUpdate(place, update.innerHTML);
}, 5_000);
