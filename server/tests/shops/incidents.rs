//! Tests that "Who else was hit?" needs a diagnosis: no filter on one column answers it.

use futures::future::join_all;
use model::shop::DEAD_LETTERS;
use model::shop::incidents::{Case, CaseFile, INCIDENTS, Incident, Plan, QueryResult, Seed, TABLES};

use super::client::Server;

/// The filters of the form `column = value` that name exactly the victims.
fn short_cuts(incident: &Incident, case: &Case, file: &CaseFile) -> Vec<String> {
    let (victims, mut found) = (Plan::new(incident, case, Seed::FIRST).victims(incident.scope), Vec::new());
    // Reading the dead letters is the diagnosis of their case.
    for (table, columns) in TABLES.into_iter().filter(|(table, _)| *table != DEAD_LETTERS) {
        let Some(key) = columns.iter().find(|column| incident.scope.columns().contains(column)) else {
            continue;
        };
        let rows = file.tables.rows(table);
        for (column, value) in
            columns.iter().flat_map(|column| rows.iter().map(move |row| (column, row.get(*column))))
        {
            let matching = rows.iter().filter(|row| row.get(*column) == value);
            let named = matching.map(|row| vec![Some(row[*key].to_string().replace('\'', ""))]).collect();
            let result = QueryResult { columns: vec![(*key).to_owned()], rows: named, grade: None };
            if result.compare(incident.scope, &victims).unwrap().is_right() {
                found.push(format!("{}: {table}.{column} = {value:?}", incident.name));
            }
        }
    }
    found
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn no_filter_on_one_column_names_the_victims() {
    let server = Server::start().await;
    let cases =
        INCIDENTS.iter().flat_map(|incident| (0..incident.cases.len()).map(move |index| (incident, index)));
    let found = join_all(cases.map(async |(incident, index)| {
        let file = server.get(&Seed::add_to(Some(Seed::FIRST), &incident.case_path(index))).await.json();
        short_cuts(incident, &incident.cases[index], &file)
    }));
    assert_eq!(found.await.concat(), [""; 0]);
}
