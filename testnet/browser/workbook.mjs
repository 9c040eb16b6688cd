// Writes the smallest workbook that Wattle reads.

import { execFileSync } from "node:child_process";

const KINDS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const ZIP = `
import json, sys, zipfile
with zipfile.ZipFile(sys.stdout.buffer, "w") as archive:
    for name, text in json.load(sys.stdin.buffer).items():
        archive.writestr(name, text)
`;

function worksheet(lines) {
  const cell = (text) => `<c t="inlineStr"><is><t>${text}</t></is></c>`;
  const rows = lines.map((line) => `<row>${line.split(",").map(cell).join("")}</row>`);
  return `<worksheet><sheetData>${rows.join("")}</sheetData></worksheet>`;
}

function relations(kind, targets) {
  const relation = (target, id) =>
    `<Relationship Id="r${id}" Type="${KINDS}/${kind}" Target="${target}"/>`;
  return `<Relationships>${targets.map(relation).join("")}</Relationships>`;
}

/** An XLSX file, given the comma-separated lines of each tab by its name. */
export function workbook(tabs) {
  const names = Object.keys(tabs);
  const targets = names.map((_, id) => `worksheets/${id}.xml`);
  const listed = names.map((name, id) => `<sheet name="${name}" r:id="r${id}"/>`);
  const files = {
    "_rels/.rels": relations("officeDocument", ["xl/workbook.xml"]),
    "xl/workbook.xml": `<workbook><sheets>${listed.join("")}</sheets></workbook>`,
    "xl/_rels/workbook.xml.rels": relations("worksheet", targets),
  };
  for (const [id, name] of names.entries()) files[`xl/${targets[id]}`] = worksheet(tabs[name]);
  return execFileSync("python3", ["-c", ZIP], { input: JSON.stringify(files) });
}
