using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using DotNext.Net.Cluster.Consensus.Raft;

namespace DotNextStore;

/// <summary>
/// The commands of Redis that the harness sends, carried out as "Client Interaction" in DotNext's guide to Raft says.
/// </summary>
internal sealed class Commands(IRaftCluster cluster, Table table)
{
    private const string Ok = "+OK\r\n";
    private const string Nil = "$-1\r\n";
    private const string One = ":1\r\n";
    private const string Zero = ":0\r\n";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private bool IsLeader => !cluster.LeadershipToken.IsCancellationRequested;

    public async Task<string> AnswerAsync(string[] words) => (words[0].ToUpperInvariant(), words[1..]) switch
    {
        ("GET", [var key]) => await ReadAsync(key),
        ("SET", [var key, var value]) => await WriteAsync(new(Guid.NewGuid(), key, value), Ok, Nil),
        ("SET", [var key, var value, "NX"]) => await WriteAsync(new(Guid.NewGuid(), key, value, true), Ok, Nil),
        ("SETNX", [var key, var value]) => await WriteAsync(new(Guid.NewGuid(), key, value, true), One, Zero),
        ("DEL" or "UNLINK", [var key]) => await WriteAsync(new(Guid.NewGuid(), key, null), One, Zero),

        // There is no Lua here. The harness has one script, its compare-and-set.
        ("EVAL" or "EVALSHA", [_, "1", var key, var expected, var value]) =>
            await WriteAsync(new(Guid.NewGuid(), key, value, true, expected), One, Zero),
        ("SCRIPT", [_, var script]) => Bulk(Convert.ToHexStringLower(SHA1.HashData(Encoding.Latin1.GetBytes(script)))),
        ("INFO", _) => Bulk($"role:{(IsLeader ? "master" : "slave")}\r\nterm:{cluster.AuditTrail.Term}\r\n"),
        ("PING", []) => "+PONG\r\n",
        ("ECHO", [var text]) => Bulk(text),
        _ => "-ERR unknown command\r\n",
    };

    private static string Bulk(string? text) => text is null ? Nil : $"${text.Length}\r\n{text}\r\n";

    /// <summary>The guide allows the barrier on followers, too. Only pinned clients ask them.</summary>
    private async Task<string> ReadAsync(string key)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong, timeout.Token);
            return Bulk(table[key]);
        }
        catch (Exception failure)
        {
            return $"-TRYAGAIN {failure.GetType().Name}\r\n";
        }
    }

    private async Task<string> WriteAsync(Write write, string changed, string unchanged)
    {
        if (!IsLeader)
        {
            return "-READONLY this node does not lead\r\n";
        }

        using var timeout = new CancellationTokenSource(Timeout);
        var applied = table.Waiting[write.Id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await cluster.ReplicateAsync(JsonSerializer.SerializeToUtf8Bytes(write).AsMemory(), token: timeout.Token);
            return await applied.Task.WaitAsync(timeout.Token) ? changed : unchanged;
        }
        catch (Exception failure)
        {
            // The entry may be in a log, and a later leader may commit it: no client may take this for a refusal.
            return $"-UNKNOWN {failure.GetType().Name}\r\n";
        }
        finally
        {
            table.Waiting.TryRemove(write.Id, out _);
        }
    }
}
