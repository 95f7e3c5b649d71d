using Google.Protobuf;
using Testbed.Clients.Connections;
using Testbed.Transport;

namespace Testbed.Clients.Etcd;

/// <summary>Asks an etcd member about its cluster. The API does not say whether the member syncs its log.</summary>
internal sealed class EtcdQueries(ExternalClientOptions options) : INodeQueries
{
    private readonly EtcdMember _member = new(
        options.Nodes[0], new ClientSecurity(options), options.RoundTrip, new ByteCounters(), () => { },
        CancellationToken.None);

    private readonly EtcdSpace _space = new(options.Nodes[0], new ClientSecurity(options));

    public Task<string> QueryAsync(string query, CancellationToken cancel) =>
        throw new ExternalClientException("etcd has no query language; use 'http' or 'command' instead of 'query'");

    public async Task<Fact<string>> AnswerAsync(string question, CancellationToken cancel)
    {
        if (question == EtcdDescriber.Variables)
        {
            return await EtcdPages.ReadAsync(options.Nodes[0], question, new ClientSecurity(options), cancel);
        }

        IMessage request = question switch
        {
            EtcdDescriber.Status => new StatusRequest(),
            EtcdDescriber.MemberList => new MemberListRequest(),
            _ => new RangeRequest { Key = ByteString.CopyFrom(0), Serializable = true, CountOnly = true },
        };
        var (answer, fault) = await TryAsync(request).WaitAsync(cancel);
        if (answer is not null)
        {
            return JsonFormatter.Default.Format(answer);
        }

        var gap = fault switch
        {
            { IsDenied: true, NothingDone: true } => Gap.LoginRefused,
            { IsDenied: true } => Gap.Denied,
            { IsFromMember: true } => Gap.NotReported,
            _ => Gap.Unreachable,
        };
        return new Unknown(gap, fault.Reason);
    }

    // A failure gives no survey. If the client's settings caused it, the run's first request explains it.
    public async Task<NodeSurvey?> SurveyAsync(CancellationToken cancel)
    {
        if (await ListMembersAsync() is not { Header: not null } list)
        {
            return null;
        }

        return new NodeSurvey($"cluster {list.Header.ClusterId:x}", [])
        {
            Members = list.Members.Count, Voters = list.Members.Count(member => !member.IsLearner),
        };
    }

    public Task<TimeSpan> RoundTripAsync(CancellationToken cancel) => RoundTrips.MeasureAsync(options.Time, async () =>
        _ = await ListMembersAsync() ?? throw new IOException("the member does not respond"));

    public async Task<StoreSpace> SpaceAsync(CancellationToken cancel) =>
        await _space.ReadAsync(await CallAsync(new StatusRequest()).WaitAsync(cancel) as StatusResponse, cancel);

    public StoreFault FaultOf(Exception exception) => StoreFault.OfConnection(exception);

    public void Dispose() => _ = _member.DisposeAsync().AsTask();

    private async Task<MemberListResponse?> ListMembersAsync() =>
        await CallAsync(new MemberListRequest()) as MemberListResponse;

    /// <summary>Returns null if the call fails. A member responds from its own state, without a quorum.</summary>
    private async Task<IMessage?> CallAsync(IMessage request) => (await TryAsync(request)).Answer;

    private async Task<(IMessage? Answer, EtcdFault Fault)> TryAsync(IMessage request)
    {
        await _member.OpenAsync();
        var login = _member.LoginAsync();
        var deadline = options.Time.After((long)ConnectionPolicy.FirstLoginPatience.TotalMilliseconds);
        var (answer, fault) = await _member.CallAsync(request, (await login).Token, deadline);
        if (answer is null)
        {
            _member.Expire(login, fault);
        }

        return (answer, fault);
    }
}
