//! Groups the pages for looking things up: recipes, symptoms, the glossary, search and Test your service.

pub mod glossary;
pub mod recipes;
pub mod search;
pub(crate) mod services;
pub mod symptoms;
