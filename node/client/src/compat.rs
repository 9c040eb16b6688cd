//! Released names of items that have been renamed.

use wattle_formats::genesis::Genesis;
use wattle_formats::registration::MeterId;

use crate::sender::Progress;
use crate::{Client, ClientError, Sender, Trust};

pub(crate) mod export {
    pub use crate::export::FileSource as Plain;
}

pub(crate) mod follow {
    pub use crate::follow::{PollOutcome as Found, poll as look};
}

impl Client {
    #[doc(hidden)]
    pub fn meet(&self) -> Result<Genesis, ClientError> {
        self.discover()
    }

    #[doc(hidden)]
    pub fn tell_notice(&self, meter: MeterId, text: &str) -> Result<(), ClientError> {
        self.report_meter_fault(meter, text)
    }
}

impl ClientError {
    #[doc(hidden)]
    pub fn is_of_a_node(&self) -> bool {
        self.is_node_specific()
    }
}

impl<'a> Sender<'a> {
    #[doc(hidden)]
    pub fn telling(self, tell: &'a dyn Fn(&Progress<'_>)) -> Sender<'a> {
        self.on_progress(tell)
    }
}

impl Trust {
    #[doc(hidden)]
    pub fn anyone() -> Trust {
        Self::unverified()
    }
}
