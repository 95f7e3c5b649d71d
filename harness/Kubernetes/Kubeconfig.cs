using System.Net;
using System.Text.RegularExpressions;
using k8s;
using k8s.Authentication;
using k8s.KubeConfigModels;
using Testbed.Harness.Clusters;
using YamlDotNet.Core;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Reads kubeconfig files as kubectl does. The client library fails on empty or missing entries in <c>KUBECONFIG</c>,
/// resolves all relative paths against the first file, ignores the case of names, and ignores <c>proxy-url</c>,
/// <c>tokenFile</c> and impersonation.
/// </summary>
internal static partial class Kubeconfig
{
    /// <summary>
    /// Returns a client for a context, and the context's settings. Throws <see cref="KubeException"/>.
    /// </summary>
    /// <param name="context">The context name, or null for the current context.</param>
    public static (k8s.Kubernetes Client, KubernetesClientConfiguration Settings) Open(
        string? variable, string? context)
    {
        try
        {
            var (configuration, proxy, headers) = Read(variable, context);
            var noProxy = Environment.GetEnvironmentVariable("NO_PROXY") is { Length: > 0 } upperCase
                ? upperCase : Environment.GetEnvironmentVariable("no_proxy");
            if (proxy is null && BypassesProxy(new Uri(configuration.Host), noProxy ?? ""))
            {
                // A proxy without an address connects directly, whereas null selects the environment's proxy.
                proxy = new WebProxy();
            }

            // Each call sets its own timeout, and watches and log streams must not time out.
            configuration.HttpClientTimeout = Timeout.InfiniteTimeSpan;
            configuration.FirstMessageHandlerSetup = handler => handler.Proxy = proxy;
            var client = new k8s.Kubernetes(configuration);
            foreach (var (name, value) in headers)
            {
                client.HttpClient.DefaultRequestHeaders.Add(name, value);
            }

            client.CreateWebSocketBuilder = () => NewWebSocket(configuration.TlsServerName, proxy, headers);
            return (client, configuration);
        }
        catch (Exception e) when (e is not KubeException)
        {
            throw KubeRefusal.OfConfig(e);
        }
    }

    /// <summary>Returns true in the cases where kubectl ignores <c>HTTPS_PROXY</c> but .NET would use it.</summary>
    internal static bool BypassesProxy(Uri server, string noProxy)
    {
        return server.IsLoopback || noProxy.Split(',', StringSplitOptions.TrimEntries).Any(Matches);

        bool Matches(string entry) => entry == "*" || entry == $"{server.Host}:{server.Port}"
            || (IPNetwork.TryParse(entry, out var range) && IPAddress.TryParse(server.Host, out var address)
                && range.Contains(address));
    }

    internal static (KubernetesClientConfiguration Configuration, WebProxy? Proxy, Dictionary<string, string> Headers)
        Read(string? variable, string? context)
    {
        var isNamed = !string.IsNullOrEmpty(variable);
        var files = (isNamed ? variable! : KubernetesClientConfiguration.KubeConfigDefaultLocation)
            .Split(Path.PathSeparator, StringSplitOptions.TrimEntries).Where(File.Exists).ToList();
        if (files.Count == 0)
        {
            return !isNamed && new KubePlace { Context = context }.IsOwnCluster
                ? (KubernetesClientConfiguration.InClusterConfig(), null, new Dictionary<string, string>())
                : throw new KubeException("no kubeconfig found: "
                    + (isNamed ? $"KUBECONFIG points to {variable}, which does not exist"
                        : "there is no ~/.kube/config, and KUBECONFIG is not set")
                    + "; set KUBECONFIG to the file of your cluster");
        }

        var chosen = Choose([.. files.Select(Load)], context);
        var user = chosen.Users.FirstOrDefault()?.UserCredentials as KubeUser ?? new();
        var headers = user.ImpersonationHeaders();
        user.ChooseCredentials();
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigObject(chosen);
        if (!string.IsNullOrEmpty(user.TokenFile))
        {
            configuration.TokenProvider = new TokenFileAuth(user.TokenFile);
        }

        return (configuration, ProxyOf((ProxiedEndpoint)chosen.Clusters.First().ClusterEndpoint), headers);
    }

    /// <summary>Keeps only the context, its cluster and its user. The first entry with the exact name wins.</summary>
    private static K8SConfiguration Choose(List<K8SConfiguration> files, string? name)
    {
        name ??= files.Find(file => !string.IsNullOrEmpty(file.CurrentContext))?.CurrentContext
            ?? throw new KubeException("the kubeconfig has no current context; specify one with --context");
        var contexts = files.SelectMany(file => file.Contexts ?? []).Where(each => each.Name == name).ToList();
        var context = contexts.FirstOrDefault()?.ContextDetails;
        return new K8SConfiguration
        {
            CurrentContext = name,
            Contexts = contexts,
            Clusters = [.. files.SelectMany(file => file.Clusters ?? []).Where(each => each.Name == context?.Cluster)],
            Users = [.. files.SelectMany(file => file.Users ?? []).Where(each => each.Name == context?.User)],
        };
    }

    /// <summary>Applies the settings that the library does not copy from plain requests to WebSockets.</summary>
    private static WebSocketBuilder NewWebSocket(
        string? serverName, WebProxy? proxy, Dictionary<string, string> headers)
    {
        var socket = new WebSocketBuilder();
        socket.Options.Proxy = proxy ?? socket.Options.Proxy;
        foreach (var (name, value) in headers)
        {
            socket.Options.SetRequestHeader(name, value);
        }

        if (!string.IsNullOrWhiteSpace(serverName))
        {
            // .NET takes the name for the TLS handshake from this header.
            socket.Options.SetRequestHeader("Host", serverName);
        }

        return socket;
    }

    private static K8SConfiguration Load(string file)
    {
        var yaml = new DeserializerBuilder()
            .WithNamingConvention(CamelCaseNamingConvention.Instance)
            .IgnoreUnmatchedProperties()
            .WithTypeMapping<ClusterEndpoint, ProxiedEndpoint>()
            .WithTypeMapping<UserCredentials, KubeUser>()
            .WithAttributeOverride<UserCredentials>(user => user.ImpersonateUserExtra, new YamlIgnoreAttribute())
            .Build();
        using var text = File.OpenText(file);
        var config = yaml.Deserialize<K8SConfiguration?>(new MergingParser(new Parser(text))) ?? new();
        var directory = Path.GetDirectoryName(Path.GetFullPath(file))!;
        foreach (var cluster in (config.Clusters ?? [])
            .Select(c => c.ClusterEndpoint).OfType<ClusterEndpoint>())
        {
            cluster.CertificateAuthority = Rooted(cluster.CertificateAuthority);
        }

        foreach (var user in (config.Users ?? []).Select(u => u.UserCredentials).OfType<KubeUser>())
        {
            user.TokenFile = Rooted(user.TokenFile);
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

    private static WebProxy? ProxyOf(ProxiedEndpoint cluster)
    {
        if (cluster.Proxy is not { Length: > 0 } text)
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

    private sealed class ProxiedEndpoint : ClusterEndpoint
    {
        [YamlMember(Alias = "proxy-url", ApplyNamingConventions = false)]
        public string? Proxy { get; set; }
    }
}
