using System.Net;

namespace Testbed.Links;

/// <summary>
/// A directed link. <paramref name="From"/> connects to <paramref name="Listen"/>, and the proxy forwards the
/// connection to <paramref name="To"/> at <paramref name="Target"/>. Data flows in both directions.
/// </summary>
/// <param name="Listen">Where the proxy accepts the link's connections.</param>
/// <param name="Target">The real address of the destination.</param>
internal sealed record LinkSpec(string From, string To, IPEndPoint Listen, IPEndPoint Target)
{
    /// <summary>The link's name in commands and counters, such as <c>n0>n1</c>.</summary>
    public string Name => PairName(From, To);

    /// <summary>
    /// Returns the name of the traffic direction from source to sink, regardless of which end opened the connection.
    /// </summary>
    public static string PairName(string source, string sink) => source + ">" + sink;
}
