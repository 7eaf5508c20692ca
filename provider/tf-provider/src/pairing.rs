//! Pairs the elements of two sets or lists.

/// Returns a partner in `right` for as many elements of `left` as possible, in the order of `left`.
/// No partner is used twice.
///
/// Taking the first partner that fits is not enough, because a later element may have no other one.
/// This function therefore computes a maximum bipartite matching, with Kuhn's algorithm.
pub(crate) fn pair<'r, T>(
    left: &[T],
    right: &'r [T],
    fits: impl Fn(&T, &T) -> bool,
) -> Vec<Option<&'r T>> {
    let candidates = left.iter().map(|element| {
        (0..right.len())
            .filter(|index| fits(element, &right[*index]))
            .collect()
    });
    let mut pairing = Pairing {
        candidates: candidates.collect(),
        owners: vec![None; right.len()],
    };
    for element in 0..left.len() {
        pairing.find_partner(element, &mut vec![false; right.len()]);
    }
    let mut partners = vec![None; left.len()];
    for (partner, owner) in right.iter().zip(pairing.owners) {
        if let Some(owner) = owner {
            partners[owner] = Some(partner);
        }
    }
    partners
}

/// Like [`pair`], but elements at the same index stay together if they fit.
pub(crate) fn pair_in_order<'r, T>(
    left: &[T],
    right: &'r [T],
    fits: impl Fn(&T, &T) -> bool,
) -> Vec<Option<&'r T>> {
    let stays: Vec<bool> = left.iter().zip(right).map(|(a, b)| fits(a, b)).collect();
    let stays = |index: usize| stays.get(index) == Some(&true);
    let left_indexes: Vec<usize> = (0..left.len()).collect();
    let right_indexes: Vec<usize> = (0..right.len()).collect();
    let pairs = pair(&left_indexes, &right_indexes, |&a, &b| {
        if stays(a) || stays(b) {
            a == b
        } else {
            fits(&left[a], &right[b])
        }
    });
    let partner = |index: Option<&usize>| right.get(*index?);
    pairs.into_iter().map(partner).collect()
}

struct Pairing {
    /// For each element of `left`, the indexes in `right` that fit it.
    candidates: Vec<Vec<usize>>,
    /// For each element of `right`, the index in `left` that it is paired with.
    owners: Vec<Option<usize>>,
}

impl Pairing {
    /// Gives `element` a candidate that is free, or whose owner can move to another one. Returns
    /// whether there is such a candidate.
    fn find_partner(&mut self, element: usize, visited: &mut [bool]) -> bool {
        for candidate in self.candidates[element].clone() {
            if visited[candidate] {
                continue;
            }
            visited[candidate] = true;
            let owner = self.owners[candidate];
            if owner.is_none_or(|owner| self.find_partner(owner, visited)) {
                self.owners[candidate] = Some(element);
                return true;
            }
        }
        false
    }
}
