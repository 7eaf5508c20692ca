//! Pagination of EC2 and Elastic Load Balancing. moto mostly returns everything at once.

use sandbox_core::xml::Element;

use super::request::{Request, Service};
use super::response::{AwsError, Response};

/// An action with paginated responses.
struct Paged {
    action: &'static str,
    /// Element with the entries.
    set: &'static str,
    /// Range of valid page sizes.
    minimum: usize,
    maximum: usize,
    /// Default page size. 0 returns all entries.
    default: usize,
    /// Parameter for IDs, which cannot be combined with a page size.
    ids: &'static str,
}

const fn ec2(action: &'static str, set: &'static str, ids: &'static str, maximum: usize) -> Paged {
    Paged {
        action,
        set,
        minimum: 5,
        maximum,
        default: 0,
        ids,
    }
}

const fn elb(action: &'static str, set: &'static str) -> Paged {
    Paged {
        action,
        set,
        minimum: 1,
        maximum: 400,
        default: 400,
        ids: "",
    }
}

const EC2: &[Paged] = &[
    ec2("DescribeImages", "imagesSet", "ImageId", 1000),
    ec2("DescribeInstances", "reservationSet", "InstanceId", 1000),
    ec2("DescribeInternetGateways", "internetGatewaySet", "", 1000),
    Paged {
        minimum: 1,
        ..ec2("DescribeLaunchTemplates", "launchTemplates", "", 200)
    },
    ec2("DescribeNatGateways", "natGatewaySet", "NatGatewayId", 1000),
    ec2(
        "DescribeNetworkInterfaces",
        "networkInterfaceSet",
        "NetworkInterfaceId",
        1000,
    ),
    ec2("DescribeRouteTables", "routeTableSet", "", 100),
    ec2(
        "DescribeSecurityGroupRules",
        "securityGroupRuleSet",
        "",
        1000,
    ),
    ec2(
        "DescribeSecurityGroups",
        "securityGroupInfo",
        "GroupId",
        1000,
    ),
    ec2("DescribeSnapshots", "snapshotSet", "SnapshotId", 1000),
    ec2("DescribeSubnets", "subnetSet", "", 1000),
    ec2("DescribeVolumes", "volumeSet", "VolumeId", 1000),
    ec2(
        "DescribeVpcEndpoints",
        "vpcEndpointSet",
        "VpcEndpointId",
        1000,
    ),
    ec2("DescribeVpcs", "vpcSet", "", 1000),
    Paged {
        default: 100,
        ..ec2(
            "DescribeInstanceTypes",
            "instanceTypeSet",
            "InstanceType",
            100,
        )
    },
    Paged {
        default: 1000,
        ..ec2(
            "DescribeInstanceTypeOfferings",
            "instanceTypeOfferingSet",
            "",
            1000,
        )
    },
];

const ELB: &[Paged] = &[
    elb("DescribeListeners", "Listeners"),
    elb("DescribeLoadBalancers", "LoadBalancers"),
    elb("DescribeTargetGroups", "TargetGroups"),
];

/// A requested page.
pub(crate) struct Page {
    paged: &'static Paged,
    from: usize,
    size: usize,
}

/// Prefix of tokens. The position of the page follows.
const TOKEN: &str = "sandbox-page-from-";

/// Removes the page parameters from a request, so that moto returns all entries. Returns `None` if
/// the action has no pages.
pub(crate) fn take(request: &mut Request) -> Result<Option<Page>, AwsError> {
    let (table, size_key, token_key) = match request.service {
        Service::Ec2 => (EC2, "MaxResults", "NextToken"),
        Service::Elbv2 => (ELB, "PageSize", "Marker"),
        _ => return Ok(None),
    };
    let Some(paged) = table.iter().find(|paged| paged.action == request.action) else {
        return Ok(None);
    };
    let size = match request.parameters.get(size_key) {
        None => paged.default,
        Some(value) => {
            let size = value
                .parse()
                .ok()
                .filter(|size| (paged.minimum..=paged.maximum).contains(size));
            size.ok_or_else(|| invalid(request.service, value, paged))?
        }
    };
    if request.service == Service::Ec2
        && request.parameters.get(size_key).is_some()
        && !request.parameters.list(paged.ids).is_empty()
    {
        return Err(AwsError::new(
            "InvalidParameterCombination",
            format!(
                "The parameter {} cannot be used with the parameter maxResults",
                paged.ids
            ),
        ));
    }
    let from = match request.parameters.get(token_key) {
        None => 0,
        Some(token) => token
            .strip_prefix(TOKEN)
            .and_then(|from| from.parse().ok())
            .ok_or_else(|| {
                AwsError::new(
                    "InvalidParameterValue",
                    format!("Invalid value '{token}' for {token_key}"),
                )
            })?,
    };
    request.parameters.remove_below(size_key);
    request.parameters.remove_below(token_key);
    Ok(Some(Page { paged, from, size }))
}

fn invalid(service: Service, value: &str, paged: &Paged) -> AwsError {
    let message = format!(
        "Value ( {value} ) for the page size is invalid. Expecting a value from {} to {}.",
        paged.minimum, paged.maximum
    );
    AwsError::new(
        if service == Service::Ec2 {
            "InvalidParameterValue"
        } else {
            "ValidationError"
        },
        message,
    )
}

impl Page {
    /// Reduces a complete response to the page.
    pub(crate) fn cut(&self, service: Service, response: Response) -> Response {
        let mut tree = response.tree();
        let result = format!("{}Result", self.paged.action);
        let (inner, next) = if service == Service::Ec2 {
            (Some(&mut tree), "nextToken")
        } else {
            (tree.child_mut(&result), "NextMarker")
        };
        if let Some(inner) = inner {
            self.cut_from(inner, next);
        }
        response.replaced(&tree)
    }

    fn cut_from(&self, inner: &mut Element, next: &str) {
        inner.remove(next);
        let Some(set) = inner.child_mut(self.paged.set) else {
            return;
        };
        let count = set.elements().count();
        let size = if self.size == 0 { count } else { self.size };
        let until = self.from.saturating_add(size);
        let kept: Vec<Element> = set.elements().skip(self.from).take(size).cloned().collect();
        set.retain(|_| false);
        for element in kept {
            set.push(element);
        }
        if until < count {
            inner.push(Element::with_text(next, &format!("{TOKEN}{until}")));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_contain_every_entry_once() {
        let mut everything = Element::new("vpcSet");
        for index in 0..12 {
            everything.push(Element::with_text("item", &index.to_string()));
        }
        let mut seen = Vec::new();
        let mut from = 0;
        loop {
            let mut response = Element::new("DescribeVpcsResponse").node(everything.clone());
            Page {
                paged: EC2
                    .iter()
                    .find(|paged| paged.action == "DescribeVpcs")
                    .expect("a page"),
                from,
                size: 5,
            }
            .cut_from(&mut response, "nextToken");
            seen.extend(
                response
                    .all("item")
                    .into_iter()
                    .map(|item| item.text().to_owned()),
            );
            match response.text_of("nextToken").strip_prefix(TOKEN) {
                Some(next) => from = next.parse().expect("a number"),
                None => break,
            }
        }
        assert_eq!(
            seen,
            (0..12).map(|index| index.to_string()).collect::<Vec<_>>()
        );
    }
}
