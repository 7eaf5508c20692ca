//! Which service-account tokens API servers have issued, and whether all of them accept those.

use std::collections::{BTreeMap, BTreeSet};

use super::node::{Node, TokenSettings};

#[derive(Default)]
pub(crate) struct Tokens {
    /// The settings of every API server that has run, by etcd cluster.
    issued: BTreeMap<usize, BTreeSet<TokenSettings>>,
    pub(crate) refusals: BTreeSet<String>,
}

impl Tokens {
    /// Records the API servers that run now. One accepts a token if it knows the issuer and one of
    /// the audiences.
    pub(crate) fn observe<'n>(&mut self, nodes: impl Iterator<Item = &'n Node>) {
        let running: Vec<(usize, &Node)> = nodes
            .filter(|node| node.api_server && !node.powered_off)
            .filter_map(|node| Some((node.disk.etcd?.cluster, node)))
            .collect();
        for (cluster, node) in &running {
            let issued = self.issued.entry(*cluster).or_default();
            if !issued.contains(&node.token_settings) {
                issued.insert(node.token_settings.clone());
            }
        }
        for (cluster, node) in running {
            let own = &node.token_settings;
            for token in self.issued.get(&cluster).into_iter().flatten() {
                let Some(issuer) = token.issuers.first() else {
                    continue;
                };
                if !own.issuers.contains(issuer)
                    || !token
                        .audiences
                        .iter()
                        .any(|audience| own.audiences.contains(audience))
                {
                    self.refusals.insert(format!(
                        "`{}` refuses tokens of `{issuer}`",
                        node.instance.instance_id
                    ));
                }
            }
        }
    }
}
