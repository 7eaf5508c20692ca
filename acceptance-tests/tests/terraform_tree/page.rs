//! Reads tables, code blocks and commands from Markdown pages.

fn cells(line: &str) -> Vec<String> {
    line.trim()
        .trim_matches('|')
        .split('|')
        .map(|cell| cell.trim().to_owned())
        .collect()
}

/// Returns these columns of the first table that has them, one entry per row.
pub(crate) fn table(page: &str, columns: &[&str]) -> Vec<Vec<String>> {
    let mut lines = page.lines().skip_while(|line| {
        let header = cells(line);
        !(line.starts_with('|')
            && columns
                .iter()
                .all(|column| header.iter().any(|cell| cell == column)))
    });
    let header = cells(
        lines
            .next()
            .unwrap_or_else(|| panic!("the page has no table with the columns {columns:?}")),
    );
    let indexes: Vec<usize> = columns
        .iter()
        .map(|column| header.iter().position(|cell| cell == column).unwrap())
        .collect();
    let rows = lines
        .skip(1)
        .take_while(|line| line.starts_with('|'))
        .map(cells);
    rows.map(|row| indexes.iter().map(|&index| row[index].clone()).collect())
        .collect()
}

/// Returns the fenced code blocks of a language.
pub(crate) fn fenced_blocks(page: &str, language: &str) -> Vec<String> {
    let opening = format!("```{language}");
    let mut blocks = Vec::new();
    let mut current: Option<Vec<&str>> = None;
    for line in page.lines() {
        match &mut current {
            None if line == opening => current = Some(Vec::new()),
            Some(lines) if line == "```" => {
                blocks.push(lines.join("\n") + "\n");
                current = None;
            }
            Some(lines) => lines.push(line),
            None => {}
        }
    }
    blocks
}

/// Returns the commands in `console` blocks: the lines that start with `$ `.
pub(crate) fn commands(page: &str) -> Vec<String> {
    let blocks = fenced_blocks(page, "console");
    blocks
        .iter()
        .flat_map(|block| block.lines())
        .filter_map(|line| line.strip_prefix("$ "))
        .map(str::to_owned)
        .collect()
}

pub(crate) fn without_backticks(cell: &str) -> &str {
    cell.trim_matches('`')
}
