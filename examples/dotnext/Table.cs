using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace DotNextStore;

/// <summary>The replicated state. Only the library's applier changes it.</summary>
internal sealed class Table(DirectoryInfo snapshots) : SimpleStateMachine(snapshots)
{
    private const int EntriesPerSnapshot = 1000;

    // Immutable, so that reads and snapshots need no lock.
    private volatile ImmutableDictionary<string, string> _values = ImmutableDictionary<string, string>.Empty;

    /// <summary>Writes of this node's clients. Each is told, once applied, whether it changed its key.</summary>
    public ConcurrentDictionary<Guid, TaskCompletionSource<bool>> Waiting { get; } = new();

    public string? this[string key] => _values.GetValueOrDefault(key);

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        // A new leader's first entry is empty.
        if (entry.TryGetPayload(out var payload) && !payload.IsEmpty)
        {
            var write = JsonSerializer.Deserialize<Write>(payload.ToArray())!;
            var before = this[write.Key];
            var holds = !write.IsConditional || before == write.Expected;
            if (holds)
            {
                _values = write.Value is null ? _values.Remove(write.Key) : _values.SetItem(write.Key, write.Value);
            }

            Waiting.GetValueOrDefault(write.Id)?.TrySetResult(holds && (write.Value ?? before) is not null);
        }

        return ValueTask.FromResult(entry.Index % EntriesPerSnapshot == 0);
    }

    protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
        writer.Invoke(JsonSerializer.SerializeToUtf8Bytes(_values), token);

    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
        _values = JsonSerializer.Deserialize<ImmutableDictionary<string, string>>(
            await File.ReadAllBytesAsync(snapshotFile.FullName, token))!;
}
