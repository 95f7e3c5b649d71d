using System.Collections.Frozen;
using Grpc.Core;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Etcd;

/// <summary>
/// What the error of a call says. A write that is taken for undone and was not, or the other way round,
/// makes a false verdict, so only errors that prove it count as proof; after all others a write is unknown.
/// </summary>
/// <param name="Reason">A constant phrase for people.</param>
/// <param name="NothingDone">The request had and will have no effect: a write, too, may be sent again.</param>
/// <param name="IsPassing">Another member, or the same one later, may answer the same request.</param>
/// <param name="Member">What it says about the member; null: nothing.</param>
internal readonly record struct EtcdFault(
    string Reason, bool NothingDone, bool IsPassing, EtcdMemberState? Member = null)
{
    public const string Late = "no answer before the deadline";

    public const string AuthIsOff = "etcdserver: authentication is not enabled";

    // Begins grpc-go's refusal of a message that it has not read to the end; sizes follow.
    private const string TooLarge = "grpc: received message larger than max";

    /// <summary>
    /// Known answers of etcd 3.4, by their texts, as rpctypes/error.go has them.
    /// What is missing here proves nothing, above all:
    /// <list type="bullet">
    /// <item>"request timed out" with all its endings, "server stopped", "leader changed": the request was or may
    /// have been proposed, and can still be committed (v3_server.go, processInternalRaftRequestOnce).</item>
    /// <item>"database space exceeded": the put that first exceeds the quota is applied and then answered with
    /// this error (apply.go, quotaApplierV3.Put).</item>
    /// </list>
    /// etcd's own client is as careful: it repeats writes only when no connection was there
    /// (clientv3/retry.go).
    /// </summary>
    private static readonly FrozenDictionary<string, EtcdFault> Refusals = new EtcdFault[]
    {
        // Answered before the request reaches its handler: v3rpc/interceptor.go, newUnaryInterceptor.
        Elsewhere("etcdserver: no leader"),
        Elsewhere("etcdserver: not capable"),
        Elsewhere("etcdserver: rpc not supported for learner"),

        // Raft took no notice of the proposal and says so: raft/raft.go, ErrProposalDropped.
        Elsewhere("raft proposal dropped"),

        // Before it is proposed: v3_server.go, processInternalRaftRequestOnce.
        new("etcdserver: too many requests", NothingDone: true, IsPassing: true),
        Final("etcdserver: request is too large"),

        // The request as such: v3rpc/key.go, checkPutRequest and its like.
        Final("etcdserver: key is not provided"),

        // Users are on, and we are none: apply_auth.go looks before it changes anything. Its other refusals
        // are no proof: members whose permissions have come apart do not all refuse (etcd issue 11651).
        Final("etcdserver: user name is empty") with { IsDenied = true },
        Final("etcdserver: authentication failed, invalid user ID or password") with { IsDenied = true },
        new("etcdserver: permission denied", NothingDone: false, IsPassing: false) { IsDenied = true },
        new("etcdserver: revision of auth store is old", NothingDone: false, IsPassing: true) { NeedsLogin = true },

        // Before it is proposed, too. A member forgets tokens when they expire and when it restarts.
        new("etcdserver: invalid auth token", NothingDone: true, IsPassing: true) { NeedsLogin = true },
    }.ToFrozenDictionary(fault => fault.Reason, StringComparer.Ordinal);

    /// <summary>The member does not let this user do it.</summary>
    public bool IsDenied { get; private init; }

    /// <summary>The token is of no use any more.</summary>
    public bool NeedsLogin { get; private init; }

    /// <summary>Reads the status of a failed call.</summary>
    public static EtcdFault Of(in Status status) => status switch
    {
        { Detail: var text } when Refusals.TryGetValue(text, out var known) => known,
        { Detail: var text } when text.StartsWith("etcdserver: ", StringComparison.Ordinal) => new(
            text, NothingDone: false, status.StatusCode == StatusCode.Unavailable, EtcdMemberState.Doubtful),
        { Detail: var text } when text.StartsWith(TooLarge, StringComparison.Ordinal) =>
            Final("request larger than the server takes"),
        { StatusCode: StatusCode.Unimplemented } => Final("the server does not know etcd's version 3 interface"),
        _ => Of(status.StatusCode == StatusCode.DeadlineExceeded ? Delivery.Late : Delivery.Broken),
    };

    /// <summary>Why a call has no status.</summary>
    public static EtcdFault Of(Delivery delivery) => delivery switch
    {
        Delivery.Unreachable => new("no connection", NothingDone: true, IsPassing: true, EtcdMemberState.Away),
        Delivery.Refused => new("no connection", NothingDone: true, IsPassing: true),
        Delivery.Late => new(Late, NothingDone: false, IsPassing: false),
        _ => new("the connection broke", NothingDone: false, IsPassing: true, EtcdMemberState.Doubtful),
    };

    private static EtcdFault Elsewhere(string text) =>
        new(text, NothingDone: true, IsPassing: true, EtcdMemberState.Doubtful);

    private static EtcdFault Final(string text) => new(text, NothingDone: true, IsPassing: false);
}
