using System.Net;
using System.Text.RegularExpressions;
using k8s;
using k8s.KubeConfigModels;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// Reads kubeconfig files as kubectl does. The client library fails on empty or missing entries in <c>KUBECONFIG</c>,
/// resolves all relative paths against the first file, and ignores <c>proxy-url</c>.
/// </summary>
internal static partial class Kubeconfig
{
    /// <summary>
    /// Returns a client for a context, and the context's namespace. Throws <see cref="KubeException"/>.
    /// </summary>
    /// <param name="context">The context name, or null for the current context.</param>
    public static (k8s.Kubernetes Client, string? Namespace) Open(string? variable, string? context)
    {
        try
        {
            var (configuration, proxy) = Read(variable, context);
            // Each call sets its own timeout, and watches and log streams must not time out.
            configuration.HttpClientTimeout = Timeout.InfiniteTimeSpan;
            configuration.FirstMessageHandlerSetup = handler => handler.Proxy = proxy;
            var client = new k8s.Kubernetes(configuration);
            if (proxy is not null)
            {
                client.CreateWebSocketBuilder = () => new WebSocketBuilder { Options = { Proxy = proxy } };
            }

            return (client, configuration.Namespace);
        }
        catch (Exception e) when (e is not KubeException)
        {
            throw KubeRefusal.OfConfig(e);
        }
    }

    internal static (KubernetesClientConfiguration Configuration, WebProxy? Proxy) Read(
        string? variable, string? context)
    {
        var isNamed = !string.IsNullOrEmpty(variable);
        var files = (isNamed ? variable! : KubernetesClientConfiguration.KubeConfigDefaultLocation)
            .Split(Path.PathSeparator, StringSplitOptions.TrimEntries).Where(File.Exists).ToList();
        if (files.Count == 0)
        {
            return !isNamed && new KubePlace { Context = context }.IsOwnCluster
                ? (KubernetesClientConfiguration.InClusterConfig(), null)
                : throw new KubeException("no kubeconfig found: "
                    + (isNamed ? $"KUBECONFIG points to {variable}, which does not exist"
                        : "there is no ~/.kube/config, and KUBECONFIG is not set")
                    + "; to run the nodes as processes, omit --cluster kubernetes");
        }

        // The library uses the first entry with a given name, which matches kubectl's merge rule.
        var all = files.Select(Load).ToList();
        var merged = new K8SConfiguration
        {
            Contexts = [.. all.SelectMany(file => file.Contexts ?? [])],
            Clusters = [.. all.SelectMany(file => file.Clusters ?? [])],
            Users = [.. all.SelectMany(file => file.Users ?? [])],
            CurrentContext = context
                ?? all.Find(file => !string.IsNullOrEmpty(file.CurrentContext))?.CurrentContext
                ?? throw new KubeException("the kubeconfig has no current context; specify one with --context"),
        };
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigObject(merged);
        var chosen = merged.Contexts.First(known => known.Name == configuration.CurrentContext);
        return (configuration, ProxyOf(files, chosen.ContextDetails.Cluster));
    }

    private static K8SConfiguration Load(string file)
    {
        var config = KubernetesYaml.Deserialize<K8SConfiguration?>(File.ReadAllText(file)) ?? new();
        var directory = Path.GetDirectoryName(Path.GetFullPath(file))!;
        foreach (var cluster in (config.Clusters ?? [])
            .Select(c => c.ClusterEndpoint).OfType<ClusterEndpoint>())
        {
            cluster.CertificateAuthority = Rooted(cluster.CertificateAuthority);
        }

        foreach (var user in (config.Users ?? []).Select(u => u.UserCredentials).Where(u => u is not null))
        {
            user.ClientCertificate = Rooted(user.ClientCertificate);
            user.ClientKey = Rooted(user.ClientKey);
            if (user.ExternalExecution is { Command: { } command } plugin)
            {
                plugin.Command = Path.GetFileName(command) == command ? command : Rooted(command);

                // Quote the arguments: the library joins them with spaces, and .NET splits them by Windows rules.
                plugin.Arguments = plugin.Arguments?.Select(Quoted).ToList();
            }
        }

        return config;

        string? Rooted(string? path) => string.IsNullOrEmpty(path) ? path : Path.Combine(directory, path);
    }

    private static string Quoted(string word) =>
        '"' + BeforeQuote().Replace(word, "$1$1").Replace("\"", "\\\"", StringComparison.Ordinal) + '"';

    private static WebProxy? ProxyOf(IEnumerable<string> files, string cluster)
    {
        var entry = files
            .SelectMany(file => KubernetesYaml.Deserialize<RawFile?>(File.ReadAllText(file))?.Clusters ?? [])
            .First(known => string.Equals(known.Name, cluster, StringComparison.OrdinalIgnoreCase));
        if (entry.Cluster.GetValueOrDefault("proxy-url") is not string { Length: > 0 } text)
        {
            return null;
        }

        var url = new Uri(text);
        return new WebProxy(url)
        {
            Credentials = url.UserInfo.Split(':', 2) is [var user, var secret]
                ? new NetworkCredential(Uri.UnescapeDataString(user), Uri.UnescapeDataString(secret)) : null,
        };
    }

    [GeneratedRegex("""(\\+)(?="|\z)""")]
    private static partial Regex BeforeQuote();

    private sealed class RawFile
    {
        public List<RawCluster>? Clusters { get; set; }
    }

    private sealed class RawCluster
    {
        public string? Name { get; set; }

        public Dictionary<string, object?> Cluster { get; set; } = [];
    }
}
