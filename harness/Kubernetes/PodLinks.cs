using System.Globalization;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Links;
using Testbed.Injectors;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Controls the nodes' sidecar link proxies as if they were a single proxy. Each one forwards client connections to its
/// node, and the node's outgoing connections to its peers.
/// </summary>
/// <param name="certificates">The directory of the cluster's certificates, or null without TLS.</param>
internal sealed class PodLinks(int nodes, string? certificates) : ILinkControl
{
    /// <summary>The proxy port that clients connect to.</summary>
    public const int DoorPort = 7090;

    public const int ControlPort = 7091;

    /// <summary>The first of the loopback ports through which a node connects to its peers.</summary>
    private const int FirstPort = 7100;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly LinkControl?[] _proxies = new LinkControl?[nodes];
    private readonly IReadOnlyList<string>[] _counted =
        [.. Enumerable.Repeat(Array.Empty<string>(), nodes)];
    private readonly List<string> _former = [];
    private string _rules = "rules";

    /// <summary>Plans the links that pass through a node's proxy.</summary>
    /// <param name="port">The node's client port.</param>
    /// <param name="direct">The in-cluster address (host:port) of each node.</param>
    public static LinkPlan PlanOf(int node, int port, IReadOnlyList<string> direct)
    {
        var name = LinkPlan.NodeName(node);
        var client = new PlannedLink(LinkPlan.Client, name, Anywhere(DoorPort), Within(port));
        string[] view = [.. direct.Select((there, to) => to == node ? there : Within(FirstPort + to))];
        return new LinkPlan(
            [
                client, .. direct.Index().Where(to => to.Index != node).Select(to =>
                    new PlannedLink(name, LinkPlan.NodeName(to.Index), view[to.Index], to.Item)),
            ],
            [client.Listen], view);
    }

    public static IReadOnlyList<string> Arguments(LinkPlan plan, string? certificates) =>
        plan.Arguments(Anywhere(ControlPort), exitWithParent: false, certificates);

    /// <summary>
    /// Connects to a node's newly started proxy and sends it the current rules. Returns false if it does not respond.
    /// </summary>
    public async Task<bool> AttachAsync(int node, string control, CancellationToken cancel)
    {
        if (await LinkControl.ConnectAsync(control, AnswerTimeout, TimeProvider.System, cancel, certificates)
            is not { } proxy)
        {
            return false;
        }

        try
        {
            string? told = null;
            while (Take(node, proxy, told) is { } rules)
            {
                await proxy.AskAsync(For(node, rules)!, cancel);
                told = rules;
            }

            return true;
        }
        catch
        {
            proxy.Dispose();
            throw;
        }
    }

    public async Task<IReadOnlyList<string>> AskAsync(string command, CancellationToken cancel)
    {
        LinkControl?[] proxies;
        lock (_lock)
        {
            _rules = command.StartsWith("rules", StringComparison.Ordinal) ? command : _rules;
            proxies = [.. _proxies];
        }

        var answers = await Task.WhenAll(proxies.Select((proxy, node) => AskAsync(proxy, node, command, cancel)));
        if (answers.All(answer => answer is null) && command != "rules")
        {
            throw new NodeControlException("none of the link proxies responded");
        }

        var lines = answers.SelectMany(answer => answer ?? []).ToList();
        if (command.StartsWith("reset", StringComparison.Ordinal))
        {
            return [FormattableString.Invariant(
                $"connections {lines.Sum(line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture))}")];
        }

        if (command != "counters")
        {
            return lines;
        }

        lock (_lock)
        {
            foreach (var (node, answer) in answers.Index().Where(answer => answer.Item is not null))
            {
                _counted[node] = answer!;
            }

            return [.. _former, .. lines];
        }
    }

    public void Dispose()
    {
        foreach (var proxy in _proxies)
        {
            proxy?.Dispose();
        }
    }

    /// <summary>
    /// Filters a command down to the links that involve a node. Returns null if there is nothing to send.
    /// </summary>
    internal static string? For(int node, string command)
    {
        var words = command.Split(' ');
        var name = LinkPlan.NodeName(node);
        var left = words.Skip(1).Where(word => word.Split(':')[0].Split('>').Contains(name));
        var text = string.Join(' ', left.Prepend(words[0]));
        return words[0] == "reset" && text == words[0] ? null : text;
    }

    /// <summary>
    /// Removes everything except the byte totals from a line of proxy counters. The other counters no longer apply once
    /// the proxy has exited.
    /// </summary>
    internal static string BytesIn(string line)
    {
        var words = line.Split(' ');
        return string.Join(' ', words.Take(2).Concat(words.Skip(2).Chunk(2)
            .Where(pair => pair[0].EndsWith("_bytes", StringComparison.Ordinal)).SelectMany(pair => pair)));
    }

    /// <summary>
    /// Registers a proxy and returns null if the rules last sent to it are still current. Otherwise returns the current
    /// rules, which the caller must send before trying again. This prevents a proxy from receiving rules out of order.
    /// </summary>
    private string? Take(int node, LinkControl proxy, string? told)
    {
        lock (_lock)
        {
            if (told != _rules)
            {
                return _rules;
            }

            _proxies[node]?.Dispose();
            _proxies[node] = proxy;
            _former.AddRange(_counted[node].Select(BytesIn));
            _counted[node] = [];
            return null;
        }
    }

    /// <summary>
    /// Sends a command to one proxy. Returns null if the command does not apply to it or its Pod is gone.
    /// </summary>
    private static async Task<IReadOnlyList<string>?> AskAsync(
        LinkControl? proxy, int node, string command, CancellationToken cancel)
    {
        if (proxy is null || For(node, command) is not { } part)
        {
            return null;
        }

        try
        {
            return await proxy.AskAsync(part, cancel);
        }
        catch (NodeControlException e) when (!e.IsRefusal)
        {
            return null;
        }
    }

    private static string Anywhere(int port) => ContainerLayout.At("0.0.0.0", port);

    private static string Within(int port) => ContainerLayout.At("127.0.0.1", port);
}
