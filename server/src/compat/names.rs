//! Maps released names to the items' current names.
//!
//! Each module is named after the module that re-exports its contents: `a_b` belongs to `crate::a::b`.

pub mod api_calls {
    pub use crate::api::calls::ParameterType as Takes;
    pub use crate::api::calls::SuccessResponse as Answer;
}

pub mod api_many_runs {
    pub use crate::api::many_runs::SearchQueue as Turns;
}

pub mod api_query {
    pub use crate::support::text::clip;
}

pub mod api_rate_limit {
    pub use crate::api::rate_limit::RunSlot as Place;
}

pub mod api_token {
    pub use crate::http::share::TOKEN_HEADER;
}

pub mod class_ballot {
    pub use crate::class::ballot::VoteRejection as Refused;
}

pub mod class_follow {
    pub use crate::api::follow::{FOLLOW, LEAD};
}

pub mod class_plain {
    pub use crate::class::plain::is_local_link as is_ours;
}

pub mod cli_engines {
    pub use crate::support::engines::{Engines, masked};
}

pub mod http_guard {
    pub use crate::router::check_host as check;
}

pub mod http_share {
    pub use crate::class::login::{OPEN, check, logged, routes};
    pub use crate::http::share::Role as Guest;
}

pub mod root {
    pub use crate::{
        api::{calls, health, metrics},
        class::plain,
        http::{guard, headers, problem, share},
        pages::{samples, site},
        support::{story, text_file},
    };
}

pub mod state {
    pub use crate::support::limits::{FEEDS_MAX, TEACHERS_FEEDS_MAX, WAITING_MAX};
}
