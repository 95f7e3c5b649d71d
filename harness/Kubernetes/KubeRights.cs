using k8s;
using k8s.Models;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// The permissions that a user needs in the namespace. docs/guides/kubernetes.md lists them as a Role.
/// </summary>
internal static class KubeRights
{
    public static IReadOnlyList<(string Resource, IReadOnlyList<string> Verbs)> Needed { get; } =
    [
        ("pods", ["create", "delete", "list", "watch"]),
        ("pods/log", ["get"]),
        ("pods/exec", ["create", "get"]),
        ("pods/portforward", ["create", "get"]),
        ("services", ["create", "delete", "list"]),
        ("persistentvolumeclaims", ["create", "delete", "list"]),
        ("secrets", ["create", "delete", "list"]),
        ("networkpolicies.networking.k8s.io", ["create"]),
    ];

    /// <summary>Returns the permissions that the user lacks, such as <c>create pods/exec</c>.</summary>
    public static Task<IReadOnlyList<string>> MissingAsync(KubeApi api) => MissingAsync(api, All);

    /// <summary>
    /// Throws <see cref="KubeException"/> if the user lacks a permission that the cluster needs. Call this before
    /// creating anything: a forbidden connection to a Pod fails without an explanation, and objects that cannot be
    /// listed cannot be cleaned up.
    /// </summary>
    public static async Task RequireAsync(KubeApi api, IEnumerable<(string Resource, string Verb)> needed)
    {
        IReadOnlyList<string> missing;
        try
        {
            missing = await MissingAsync(api, needed);
        }
        catch (KubeException)
        {
            // The access review may itself be forbidden. Missing permissions then cause errors later.
            return;
        }

        if (missing.Count > 0)
        {
            throw new KubeException(Refusal(api, missing));
        }
    }

    /// <summary>Returns the permissions that a cluster with these options requires.</summary>
    internal static IEnumerable<(string Resource, string Verb)> NeededBy(ClusterOptions options) =>
        All.Where(right => right switch
        {
            // The list permission is always required, because cleanup lists every resource type.
            (_, "list") => true,
            ("pods/log", _) => false,
            ("pods/portforward", _) => !options.Kube.IsDirect(options.NodeAccess),
            ("persistentvolumeclaims", _) => NodePods.KeepsData(options),
            ("secrets", _) => options.Certificates is not null,
            ("networkpolicies.networking.k8s.io", _) => options.System.BuiltIn is null,
            _ => true,
        });

    /// <summary>
    /// Returns the permissions of <c>--service</c>. The role <c>edit</c> lacks only one for partitions.
    /// </summary>
    internal static IEnumerable<(string Resource, string Verb)> OfService(bool partitions) => Each(
    [
        ("pods", ["create", "delete", "list", "watch"]),
        ("pods/exec", ["create", "get"]),
        ("pods/portforward", ["create", "get"]),
        ("services", ["list"]),
        ("endpointslices.discovery.k8s.io", ["list"]),
        ("secrets", ["get"]),
        ("pods/attach", partitions ? ["create", "get"] : []),
        ("pods/ephemeralcontainers", partitions ? ["patch"] : []),
    ]);

    private static IEnumerable<(string Resource, string Verb)> All => Each(Needed);

    private static IEnumerable<(string Resource, string Verb)> Each(
        IEnumerable<(string Resource, IReadOnlyList<string> Verbs)> rights) =>
        rights.SelectMany(right => right.Verbs, (right, verb) => (right.Resource, Verb: verb));

    private static async Task<IReadOnlyList<string>> MissingAsync(
        KubeApi api, IEnumerable<(string Resource, string Verb)> asked)
    {
        var refused = await Task.WhenAll(asked.Select(async right =>
            await IsAllowedAsync(api, right.Resource, right.Verb)
                ? null : $"{right.Verb} {right.Resource}"));
        return [.. refused.OfType<string>()];
    }

    /// <summary>Returns the error message for missing permissions.</summary>
    public static string Refusal(KubeApi api, IReadOnlyList<string> missing) =>
        $"{api.Name} does not allow you to {string.Join(", ", missing)}; ask the cluster's administrator for a Role that does";

    private static async Task<bool> IsAllowedAsync(KubeApi api, string resource, string verb)
    {
        var parts = resource.Split('/');
        var names = parts[0].Split('.', 2);
        var question = new V1SelfSubjectAccessReview
        {
            ApiVersion = "authorization.k8s.io/v1",
            Kind = "SelfSubjectAccessReview",
            Spec = new V1SelfSubjectAccessReviewSpec
            {
                ResourceAttributes = new V1ResourceAttributes
                {
                    NamespaceProperty = api.Namespace, Verb = verb, Resource = names[0],
                    Group = names.ElementAtOrDefault(1), Subresource = parts.ElementAtOrDefault(1),
                },
            },
        };
        var review = await KubeApi.CallAsync(
            c => api.Client.AuthorizationV1.CreateSelfSubjectAccessReviewAsync(
                question, cancellationToken: c));
        return review.Status?.Allowed == true;
    }
}
