using System.Collections.Frozen;
using Grpc.Core;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Etcd;

/// <summary>
/// Classifies the error of a call. Misjudging whether a write took effect causes a false verdict, so a write counts as
/// failed only if the error proves that it had no effect. Otherwise its outcome is unknown.
/// </summary>
/// <param name="Reason">A short error message, used to group failures in reports.</param>
/// <param name="NothingDone">True if the request can never take effect, so even a write may be resent.</param>
/// <param name="IsTransient">True if the error is transient, so a retry on this or another member may succeed.</param>
/// <param name="Member">The member state that the error implies, or null if it implies none.</param>
internal readonly record struct EtcdFault(
    string Reason, bool NothingDone, bool IsTransient, EtcdMemberState? Member = null)
{
    public const string Late = "no answer before the deadline";

    public const string AuthIsOff = "etcdserver: authentication is not enabled";

    // The prefix of the error that grpc-go returns when it rejects an oversized message without reading it.
    private const string TooLarge = "grpc: received message larger than max";

    /// <summary>
    /// The known errors of etcd 3.4, keyed by their text in rpctypes/error.go. An unlisted error does not prove that
    /// the request had no effect. In particular:
    /// <list type="bullet">
    /// <item>"request timed out" with all its endings, "server stopped", "leader changed": the request was or may
    /// have been proposed, and can still be committed (v3_server.go, processInternalRaftRequestOnce).</item>
    /// <item>"database space exceeded": the put that first exceeds the quota is applied and then answered with
    /// this error (apply.go, quotaApplierV3.Put).</item>
    /// </list>
    /// etcd's own client is equally careful: it retries a write only if there was no connection (clientv3/retry.go).
    /// </summary>
    private static readonly FrozenDictionary<string, EtcdFault> Refusals = new EtcdFault[]
    {
        // Rejected before the request reaches its handler: v3rpc/interceptor.go, newUnaryInterceptor.
        Elsewhere("etcdserver: no leader"),
        Elsewhere("etcdserver: not capable"),
        Elsewhere("etcdserver: rpc not supported for learner"),

        // Raft explicitly dropped the proposal: raft/raft.go, ErrProposalDropped.
        Elsewhere("raft proposal dropped"),

        // Rejected before the request is proposed: v3_server.go, processInternalRaftRequestOnce.
        new("etcdserver: too many requests", NothingDone: true, IsTransient: true) { IsBusy = true },
        Final("etcdserver: request is too large"),

        // The request itself is invalid: v3rpc/key.go, checkPutRequest and similar functions.
        Final("etcdserver: key is not provided"),

        // Authentication is enabled and the client is not logged in. apply_auth.go checks this before applying a write.
        // Other auth errors do not prove that the write had no effect: if the members' permissions have diverged, some
        // members may still apply it (etcd issue 11651).
        Final("etcdserver: user name is empty") with { IsDenied = true },
        Final("etcdserver: authentication failed, invalid user ID or password") with { IsDenied = true },
        new("etcdserver: permission denied", NothingDone: false, IsTransient: false) { IsDenied = true },
        new("etcdserver: revision of auth store is old", NothingDone: false, IsTransient: true) { NeedsLogin = true },

        // Also rejected before the request is proposed. A member drops tokens on expiry and on restart.
        new("etcdserver: invalid auth token", NothingDone: true, IsTransient: true) { NeedsLogin = true },
    }.ToFrozenDictionary(fault => fault.Reason, StringComparer.Ordinal);

    /// <summary>True if authentication or authorization failed.</summary>
    public bool IsDenied { get; private init; }

    /// <inheritdoc cref="ClientAnswer.Words"/>
    public string? Words { get; private init; }

    /// <inheritdoc cref="StoreFault.IsBusy"/>
    public bool IsBusy { get; private init; }

    /// <summary>True if the request found no connection, or flow control held it back until it failed.</summary>
    public bool IsUnsent { get; init; }

    /// <summary>True if the member itself responded with the error.</summary>
    public bool IsFromMember { get; private init; }

    /// <summary>True if the token is no longer valid.</summary>
    public bool NeedsLogin { get; private init; }

    /// <summary>Classifies the gRPC status of a failed call.</summary>
    public static EtcdFault Of(in Status status) => status switch
    {
        { Detail: var text } when Refusals.TryGetValue(text, out var known) => known with { IsFromMember = true },
        { Detail: var text } when text.StartsWith("etcdserver: ", StringComparison.Ordinal) => new(
            text, NothingDone: false, status.StatusCode == StatusCode.Unavailable, EtcdMemberState.Doubtful),
        { Detail: var text } when text.StartsWith(TooLarge, StringComparison.Ordinal) =>
            Final("request too large for the server") with { Words = text },
        { StatusCode: StatusCode.Unimplemented } => Final("the server does not support etcd's v3 API"),
        { StatusCode: StatusCode.DeadlineExceeded } => Of(Delivery.Late),
        { Detail: "" } => Of(Delivery.Broken),
        _ => Of(Delivery.Broken) with { Reason = $"gRPC status {status.StatusCode}", Words = status.Detail },
    };

    /// <summary>Classifies a call that ended without a gRPC status.</summary>
    public static EtcdFault Of(Delivery delivery) => delivery switch
    {
        Delivery.Unreachable => new("no connection", NothingDone: true, IsTransient: true, EtcdMemberState.Away),
        Delivery.Refused => new("no connection", NothingDone: true, IsTransient: true),
        Delivery.Late => new(Late, NothingDone: false, IsTransient: false),
        _ => new("the connection broke", NothingDone: false, IsTransient: true, EtcdMemberState.Doubtful),
    };

    private static EtcdFault Elsewhere(string text) =>
        new(text, NothingDone: true, IsTransient: true, EtcdMemberState.Doubtful);

    private static EtcdFault Final(string text) => new(text, NothingDone: true, IsTransient: false);
}
