using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Resp;

/// <summary>Translates operations into Redis commands.</summary>
internal static class RespCommands
{
    private static readonly byte[] Get = [.. "GET"u8], Set = [.. "SET"u8], Delete = [.. "DEL"u8];
    private static readonly byte[] SetIfAbsent = [.. "SETNX"u8], Eval = [.. "EVAL"u8], OneKey = [.. "1"u8];
    private static readonly byte[] SetMany = [.. "MSET"u8];

    private static readonly byte[] Swap = """
        if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
        redis.call('SET', KEYS[1], ARGV[2]) return 1
        """u8.ToArray();

    public static bool Exist(RequestKind kind) =>
        kind is RequestKind.Get or RequestKind.Put or RequestKind.Delete or RequestKind.CompareAndSet;

    public static RespCall Send(RespConnection to, KvOperation it, long deadline, bool isAsked) => it.Kind switch
    {
        RequestKind.Get =>
            to.Send(new RespCall(deadline, isLoad: true) { Borrows = !it.RetainsResult }, isAsked, Get, it.Key),
        _ when it is BatchWrite { Records.Count: > 1 } batch => to.Send(deadline, isAsked, WordsOf(batch)),
        RequestKind.Put => to.Send(deadline, isAsked, Set, it.Key, it.Value),
        RequestKind.Delete => to.Send(deadline, isAsked, Delete, it.Key),
        _ when it.ExpectsValue => to.Send(deadline, isAsked, Eval, Swap, OneKey, it.Key, it.Expected, it.Value),
        _ => to.Send(deadline, isAsked, SetIfAbsent, it.Key, it.Value),
    };

    /// <summary>Converts a reply to an outcome. Returns null for an error or an unexpected reply type.</summary>
    public static Outcome? Read(RequestKind kind, in RespReply reply) => (kind, reply.Type) switch
    {
        (RequestKind.Get, '$') => reply.Bytes is null ? Outcome.NotFound : Outcome.Ok,
        (RequestKind.Put, '+') or (RequestKind.Delete, ':') => Outcome.Ok,
        (RequestKind.CompareAndSet, ':') => reply.Number == 0 ? Outcome.PreconditionFailed : Outcome.Ok,
        _ => null,
    };

    private static ReadOnlyMemory<byte>[] WordsOf(BatchWrite batch) => batch.Kind == RequestKind.Put
        ? [SetMany, .. batch.Records.SelectMany(record => new[] { record.Key, record.Value })]
        : [Delete, .. batch.Records.Select(record => record.Key)];
}
