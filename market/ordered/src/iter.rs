//! Double-ended iterators over a map's pieces.

use std::{slice, vec};

/// Rows in the order of their keys.
#[derive(Debug)]
pub struct Iter<'a, K, V> {
    front: slice::Iter<'a, (K, V)>,
    pieces: slice::Iter<'a, Vec<(K, V)>>,
    back: slice::Iter<'a, (K, V)>,
}

/// Rows in key order, with mutable values.
#[derive(Debug)]
pub struct IterMut<'a, K, V> {
    front: slice::IterMut<'a, (K, V)>,
    pieces: slice::IterMut<'a, Vec<(K, V)>>,
    back: slice::IterMut<'a, (K, V)>,
}

/// Owned rows in key order.
#[derive(Debug)]
pub struct IntoIter<K, V> {
    front: vec::IntoIter<(K, V)>,
    pieces: vec::IntoIter<Vec<(K, V)>>,
    back: vec::IntoIter<(K, V)>,
}

impl<'a, K, V> Iter<'a, K, V> {
    pub(crate) fn of(pieces: &'a [Vec<(K, V)>]) -> Iter<'a, K, V> {
        Iter {
            front: [].iter(),
            pieces: pieces.iter(),
            back: [].iter(),
        }
    }

    /// Iterates over `from..until`, where each position is a piece and a row within it.
    pub(crate) fn between(
        pieces: &'a [Vec<(K, V)>],
        from: (usize, usize),
        until: (usize, usize),
    ) -> Iter<'a, K, V> {
        if from >= until {
            return Iter::of(&[]);
        }
        let last = pieces.get(until.0).map_or(&[][..], |rows| &rows[..until.1]);
        if from.0 == until.0 {
            return Iter {
                front: last[from.1..].iter(),
                ..Iter::of(&[])
            };
        }
        Iter {
            front: pieces[from.0][from.1..].iter(),
            pieces: pieces[from.0 + 1..until.0].iter(),
            back: last.iter(),
        }
    }
}

impl<'a, K, V> IterMut<'a, K, V> {
    pub(crate) fn of(pieces: &'a mut [Vec<(K, V)>]) -> IterMut<'a, K, V> {
        IterMut {
            front: [].iter_mut(),
            pieces: pieces.iter_mut(),
            back: [].iter_mut(),
        }
    }

    /// As [`Iter::between`].
    pub(crate) fn between(
        pieces: &'a mut [Vec<(K, V)>],
        from: (usize, usize),
        until: (usize, usize),
    ) -> IterMut<'a, K, V> {
        if from >= until {
            return IterMut::of(&mut []);
        }
        let (pieces, rest) = pieces.split_at_mut(until.0);
        let last = rest
            .first_mut()
            .map_or(&mut [][..], |rows| &mut rows[..until.1]);
        let Some((first, between)) = pieces.get_mut(from.0..).and_then(<[_]>::split_first_mut)
        else {
            return IterMut {
                front: last[from.1..].iter_mut(),
                ..IterMut::of(&mut [])
            };
        };
        IterMut {
            front: first[from.1..].iter_mut(),
            pieces: between.iter_mut(),
            back: last.iter_mut(),
        }
    }
}

impl<K, V> IntoIter<K, V> {
    pub(crate) fn of(pieces: Vec<Vec<(K, V)>>) -> IntoIter<K, V> {
        IntoIter {
            front: Vec::new().into_iter(),
            pieces: pieces.into_iter(),
            back: Vec::new().into_iter(),
        }
    }
}

/// Implements `Iterator` and `DoubleEndedIterator` for each of the three iterators.
macro_rules! walk {
    ([$($of:tt)*] $name:ty, $item:ty, $piece:ident => $rows:expr, $row:pat => $out:expr) => {
        impl<$($of)*> Iterator for $name {
            type Item = $item;

            fn next(&mut self) -> Option<$item> {
                loop {
                    if let Some($row) = self.front.next() {
                        return Some($out);
                    }
                    match self.pieces.next() {
                        Some($piece) => self.front = $rows,
                        None => return self.back.next().map(|$row| $out),
                    }
                }
            }
        }

        impl<$($of)*> DoubleEndedIterator for $name {
            fn next_back(&mut self) -> Option<$item> {
                loop {
                    if let Some($row) = self.back.next_back() {
                        return Some($out);
                    }
                    match self.pieces.next_back() {
                        Some($piece) => self.back = $rows,
                        None => return self.front.next_back().map(|$row| $out),
                    }
                }
            }
        }
    };
}

walk!(
    ['a, K, V] Iter<'a, K, V>, (&'a K, &'a V),
    piece => piece.iter(), (key, value) => (key, value)
);
walk!(
    ['a, K, V] IterMut<'a, K, V>, (&'a K, &'a mut V),
    piece => piece.iter_mut(), (key, value) => (&*key, value)
);
walk!([K, V] IntoIter<K, V>, (K, V), piece => piece.into_iter(), row => row);

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Iter {
            front: self.front.clone(),
            pieces: self.pieces.clone(),
            back: self.back.clone(),
        }
    }
}
