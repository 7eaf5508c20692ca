//! The attribute that declares where an acceptance scenario runs, and what it needs.

mod scenario;

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::{ItemFn, parse_macro_input};

use self::scenario::{SIMULATED, Scenario};

/// Turns `async fn NAME(kind: Kind)` into the test `NAME::CLOUD::terraform`, whose `#[ignore]` text
/// lists its needs. In the test, `World::start` starts that cloud.
///
/// A scenario runs once, on the cheapest cloud that has the capabilities that it names:
/// DigitalOcean, then Google Cloud, then AWS.
///
/// | option | meaning |
/// | --- | --- |
/// | `backup_archive`, `groups`, `private_topology`, `root_disks`, `zones` | The cloud must have this capability. |
/// | `aws`, `digitalocean`, `docker`, `gcp` | The scenario is about this cloud. |
/// | `every_cloud` | Each cloud does it in its own way, so it runs on each capable simulated cloud. |
/// | `opentofu` | OpenTofu can differ. Adds `NAME::CLOUD::opentofu` on the cheapest of the clouds. |
/// | `exhaustive` | It loops over kill points or mutations, so `make test` leaves it out. |
/// | `slow` | Only `make test-all` runs it. |
/// | `needs = "kubectl, jq"` | Further needs. |
#[proc_macro_attribute]
pub fn acceptance(options: TokenStream, function: TokenStream) -> TokenStream {
    let mut scenario = Scenario::default();
    let parser = syn::meta::parser(|option| scenario.parse_option(&option));
    parse_macro_input!(options with parser);
    let function = parse_macro_input!(function as ItemFn);
    let name = &function.sig.ident;
    let clouds = scenario.clouds();
    if clouds.is_empty() {
        let error = syn::Error::new(name.span(), "no selected cloud has these capabilities");
        return error.into_compile_error().into();
    }

    let modules = clouds.iter().enumerate().map(|(index, cloud)| {
        let module = format_ident!("{}", cloud.option());
        let variant = format_ident!("{}", cloud.variant);
        let test = |kind: &str, program: &str| {
            let test = format_ident!("{}", kind.to_lowercase());
            let kind = format_ident!("{kind}");
            let declaration = scenario.declaration(cloud, program);
            quote! {
                #[test]
                #[ignore = #declaration]
                fn #test() {
                    let scenario = super::super::#name(terraform_driver::Kind::#kind);
                    crate::harness::cloud::Cloud::#variant.run(Box::pin(scenario));
                }
            }
        };
        let terraform = test("Terraform", "terraform");
        let opentofu = (scenario.opentofu && index == 0).then(|| test("OpenTofu", "tofu"));
        quote!(mod #module { #terraform #opentofu })
    });
    quote!(#function mod #name { #(#modules)* }).into()
}

/// Asserts that the capabilities by which [`macro@acceptance`] selects clouds are the provider's.
#[proc_macro]
pub fn assert_capabilities(_: TokenStream) -> TokenStream {
    let assertions = SIMULATED.iter().flat_map(|cloud| {
        scenario::CAPABILITIES.iter().map(|capability| {
            let variant = format_ident!("{}", cloud.variant);
            let field = format_ident!("{capability}");
            let expected = cloud.capabilities.contains(capability);
            let message = format!("{variant}: {capability}");
            quote! {
                let capabilities = &clouds::ProviderType::#variant.descriptor().capabilities;
                assert_eq!(capabilities.#field.is_supported(), #expected, #message);
            }
        })
    });
    quote!({ #(#assertions)* }).into()
}
