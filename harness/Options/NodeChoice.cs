using System.Globalization;
using Testbed.Clients.Urls;

namespace Testbed.Harness.Options;

/// <summary>The value of <c>--nodes</c>: the node count and, for a running cluster, the addresses.</summary>
internal sealed record NodeChoice(int Count, IReadOnlyList<string> Addresses)
{
    public const int Max = 32;

    public static ValueForm<NodeChoice> Form { get; } = Forms.Of("N|URL|host:port,...", Parse, nodes => nodes.Text);

    /// <summary>The connection string that the addresses came from, or null.</summary>
    public StoreUrl? Url { get; private init; }

    private string Text { get; init; } =
        Addresses.Count > 0 ? string.Join(',', Addresses) : Count.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns the name for messages about a store that was inferred from a URL or a login, and otherwise null. The
    /// description's own name could mislead: <c>mariadb</c> also serves MySQL.
    /// </summary>
    public static string? InferredTitle(RunSpec spec) =>
        spec.Said.Get(Flags.Strategy).Name != spec.Get(Flags.Strategy).Name
            ? UrlScheme.Find(spec.Get(Flags.Strategy).Name)?.Title : null;

    /// <summary>Parses a count, a URL or a list of hosts. Throws a one-line <see cref="FormatException"/>.</summary>
    public static NodeChoice Parse(string text)
    {
        if (StoreUrl.NeedsStore(text))
        {
            // The string is read once the store is known; see For.
            return new NodeChoice(1, []) { Url = StoreUrl.Unread, Text = text };
        }

        if (StoreUrl.IsConnectionString(text))
        {
            return Of(StoreUrl.Parse(text), text);
        }

        if (int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var count)
            && count is >= 1 and <= Max)
        {
            return new NodeChoice(count, []);
        }

        var hosts = text.Split(',', StringSplitOptions.TrimEntries);
        return AreHosts(hosts) ? new NodeChoice(hosts.Length, hosts) : throw Refusal(text);
    }

    /// <summary>Reads the connection string as one of the given store, if its form does not name a store.</summary>
    public NodeChoice For(UrlScheme? store) =>
        ConnectionForms.Of(Text) == ConnectionForm.AdoNet ? Of(StoreUrl.Parse(Text, store), Text) : this;

    /// <summary>Returns a copy with other hosts. Throws a one-line <see cref="FormatException"/>.</summary>
    public NodeChoice At(IReadOnlyList<string> hosts) =>
        AreHosts(hosts) ? this with { Count = hosts.Count, Addresses = hosts } : throw NoHosts(Url?.Scheme.Name);

    private static NodeChoice Of(StoreUrl url, string text)
    {
        // PGHOST may supply the host later.
        var nodes = new NodeChoice(1, url.Hosts) { Url = url, Text = text };
        return url.Scheme.ReadsLibpqVariables && url.Hosts is [] or [[':', ..]] ? nodes : nodes.At(url.Hosts);
    }

    private static FormatException NoHosts(string? scheme) => new(
        $"the connection string must name 1 to {Max} distinct hosts, as in {scheme ?? "postgres"}://host:port; "
        + "Unix sockets are not supported, and special characters in a URL's password must be percent-encoded");

    private static FormatException Refusal(string text)
    {
        if (text.IndexOfAny(['@', '=']) >= 0)
        {
            // Do not quote the text, which probably contains a password.
            return new FormatException("a login must be given as a URL, such as postgres://user:password@host/database");
        }

        return Forms.Wrong(text, text.IndexOf('/', StringComparison.Ordinal) switch
        {
            0 => "is a path, but Unix sockets are not supported; use host:port",
            > 0 => "has a path; use a URL, or host:port with --client-setting database=NAME (for ZooKeeper, chroot=PATH)",
            _ => $"is not a whole number from 1 to {Max}"
                + (text.Contains(':') ? " or a comma-separated list of distinct host:port addresses" : ""),
        });
    }

    private static bool AreHosts(IReadOnlyList<string> hosts) => hosts.Count is > 0 and <= Max
        && hosts.Distinct().Count() == hosts.Count
        && hosts.All(host => Forms.IsAddress(host) || IsHostAlone(host));

    // .NET would also accept a mistyped count, such as 33 or 2.5, as an IPv4 address.
    private static bool IsHostAlone(string text) => Uri.CheckHostName(text) switch
    {
        UriHostNameType.Dns => text.Any(char.IsLetter),
        UriHostNameType.IPv4 => text.Count(c => c == '.') == 3,
        UriHostNameType.IPv6 => text.StartsWith('['),
        _ => false,
    };
}
