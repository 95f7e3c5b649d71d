using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace Testbed.Clients.Resp;

/// <summary>
/// Asks Redis Sentinels who the primary is. The library's own support takes the first node that calls itself
/// master, which a deposed primary does for some ten seconds after it is back.
/// </summary>
internal sealed class Sentinels(IConnectionMultiplexer connection, string service)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(250);

    private Opinion? _current;

    /// <summary>
    /// The opinion to follow. A Sentinel that is cut off still names the former primary, with an older epoch.
    /// </summary>
    public static Opinion? Newest(Opinion? current, IEnumerable<Opinion?> heard) =>
        heard.Prepend(current).MaxBy(opinion => opinion?.Epoch);

    /// <summary>The primary; null while no Sentinel has named one.</summary>
    public async Task<EndPoint?> PrimaryAsync()
    {
        var heard =
            await Task.WhenAll(connection.GetServers().Where(server => server.IsConnected).Select(AskAsync))
            .ConfigureAwait(false);
        _current = Newest(_current, heard);
        return _current?.Primary;
    }

    private async Task<Opinion?> AskAsync(IServer sentinel)
    {
        try
        {
            // The epoch first: a failover between the two answers must not give it to the former address.
            // The state has an address, too, but the former one until all replicas follow.
            var state = await sentinel.SentinelMasterAsync(service).WaitAsync(AnswerTimeout)
                .ConfigureAwait(false);
            var primary = await sentinel.SentinelGetMasterAddressByNameAsync(service).WaitAsync(AnswerTimeout)
                .ConfigureAwait(false);
            var epoch = state.FirstOrDefault(field => field.Key == "config-epoch").Value ?? "0";
            return primary is null
                ? null : new Opinion(long.Parse(epoch, CultureInfo.InvariantCulture), primary);
        }
        catch (Exception e) when (
            e is TimeoutException or OperationCanceledException || RespFault.Of(e) is not null)
        {
            return null;
        }
    }

    /// <summary>Whom one Sentinel takes for the primary, and since which failover.</summary>
    internal sealed record Opinion(long Epoch, EndPoint Primary);
}
