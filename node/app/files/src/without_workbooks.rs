//! The browser verifier links the office's calculations, but opens no workbook. The libraries that
//! do would need generated JavaScript.

use std::collections::BTreeSet;
use std::convert::Infallible;

use crate::error::{FileError, Reason};
use crate::options::ReadOptions;
use crate::table::{Rows, Visitor};

pub(crate) struct Workbook<'a>(&'a Infallible);

impl<'a> Workbook<'a> {
    pub(crate) fn open(_: &'a [u8], _: &ReadOptions) -> Result<Option<Self>, FileError> {
        Err(Reason::Workbook("this build reads no files".to_owned()).into())
    }

    pub(crate) fn sheets(&self) -> Vec<(String, bool)> {
        match *self.0 {}
    }

    pub(crate) fn select(&mut self, _: &str) -> Result<(), FileError> {
        match *self.0 {}
    }
}

impl Rows for Workbook<'_> {
    fn each(&mut self, _: &mut Visitor<'_>) -> Result<(), FileError> {
        match *self.0 {}
    }

    fn hidden(&self) -> Result<BTreeSet<u64>, FileError> {
        match *self.0 {}
    }
}
