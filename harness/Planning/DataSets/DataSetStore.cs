using System.Text;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Harness.Planning.DataSets;

/// <summary>
/// A connection to the store of a data set, which reads and updates the description. Its requests are neither measured
/// nor recorded. If they keep failing, it throws <see cref="AttachException"/>.
/// </summary>
internal sealed class DataSetStore(
    string name, SystemDescription system, LoadSettings load, IKvClient client, TimeProvider time) : IAsyncDisposable
{
    private const string Gone = "it was removed meanwhile, or the store lost it";

    /// <summary>This many failures in a row mean that the server refuses compare-and-set altogether.</summary>
    private const int RefusalsBeforePut = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private int _refusals;

    public TimeProvider Time => time;

    public int MaxRequestsAtOnce => load.Clients;

    public bool CanDelete => system.Client.CanDelete;

    public IKvClient Client => client;

    public string Name => name;

    public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(Math.Max(5, load.TimeoutNanos / 1e9));

    public string KeyText => "testbed-data-set:" + Name;

    private byte[] Key => Encoding.ASCII.GetBytes(KeyText);

    // A client program need not implement compare-and-set, and does not declare whether it does.
    private bool HasCompareAndSet =>
        system.Client is { CanCompareAndSet: true, Kind: not { NeedsProgram: true } };

    /// <summary>Returns the description, or null if the data set does not exist.</summary>
    public async Task<DataSet?> ReadAsync(CancellationToken cancel) => Parse(await GetAsync(Key, cancel));

    /// <summary>Stores a new description unless there is one. Returns the description that is in the store.</summary>
    public Task<DataSet> CreateAsync(DataSet set, CancellationToken cancel) =>
        ChangeAsync(stored => stored is { IsRemoved: false } ? stored : set, cancel);

    /// <summary>Applies an idempotent change to the stored description of a data set, and returns the result.</summary>
    public Task<DataSet> UpdateAsync(DataSet set, Func<DataSet, DataSet> change, CancellationToken cancel) =>
        ChangeAsync(
            stored => stored?.Prefix == set.Prefix && stored.IsBeingRemoved == set.IsBeingRemoved
                ? change(stored) : throw Failure(Gone),
            cancel);

    /// <summary>
    /// Records the end of a run, even during a removal. Returns the stored description, which may be that of a new data
    /// set with the same name.
    /// </summary>
    public Task<DataSet> SignOffAsync(DataSet set, DataSetWriter writer) => ChangeAsync(
        stored => stored?.Prefix == set.Prefix ? stored.With(writer) : stored ?? throw Failure(Gone),
        CancellationToken.None);

    /// <summary>Closes the data set to runs and loads, unless the check throws.</summary>
    public Task<DataSet> BeginRemovalAsync(DataSet set, Action<DataSet> check, CancellationToken cancel) => ChangeAsync(
        stored =>
        {
            stored ??= set;
            check(stored);
            return stored with { IsBeingRemoved = true };
        },
        cancel);

    /// <summary>Deletes the description of a data set, if it still exists.</summary>
    public async Task DeleteAsync(DataSet set, CancellationToken cancel)
    {
        // Confirm by reading, because a server that lacks the delete route also responds with "not found".
        var since = time.GetTimestamp();
        while (await ReadAsync(cancel) is { } stored && stored.Prefix == set.Prefix)
        {
            var deleted = await client.DeleteAsync(Key, Timeout);
            await PauseAsync(since, deleted.Reason ?? "deleted keys can still be read", cancel);
        }
    }

    /// <summary>Reads a key until the store returns its value or reports that it is absent.</summary>
    public async Task<KvResult> GetAsync(byte[] key, CancellationToken cancel)
    {
        var since = time.GetTimestamp();
        while (true)
        {
            var result = await client.GetAsync(key, Timeout).WaitAsync(cancel);
            if (result.Outcome is Outcome.Ok or Outcome.NotFound)
            {
                return result;
            }

            await PauseAsync(since, $"reads fail ({result.Reason})", cancel);
        }
    }

    /// <summary>Waits before a retry. Throws if the client is unusable, or if there was no progress for long.</summary>
    public Task PauseAsync(long progressAt, string problem, CancellationToken cancel) =>
        client.Fault is null && time.GetElapsedTime(progressAt) < Patience
            ? Task.Delay(Pause, time, cancel) : throw Failure(client.Fault ?? problem);

    public ValueTask DisposeAsync() => client.DisposeAsync();

    // Repeating until a read shows the change covers conflicts and unknown outcomes alike.
    private async Task<DataSet> ChangeAsync(Func<DataSet?, DataSet> change, CancellationToken cancel)
    {
        var since = time.GetTimestamp();
        string? problem = null;
        while (true)
        {
            var stored = await GetAsync(Key, cancel);
            var changed = change(Parse(stored));
            var json = changed.ToJson();
            if (stored.Value.Span.SequenceEqual(json))
            {
                return changed;
            }

            var result = await ReplaceAsync(stored, json).WaitAsync(cancel);
            var isRetry = problem is not null;
            problem = result.Reason is { } why ? $"writes fail ({why})" : "its description does not read back as written";
            if (isRetry)
            {
                await PauseAsync(since, problem, cancel);
            }
        }
    }

    /// <summary>
    /// Replaces the description. Redis refuses compare-and-set if scripts are disabled, and then needs a put. A put can
    /// overwrite another run's entry, so it is not used after a failure that may be transient.
    /// </summary>
    private async Task<KvResult> ReplaceAsync(KvResult stored, byte[] json)
    {
        if (HasCompareAndSet && stored.Outcome == Outcome.Ok && _refusals < RefusalsBeforePut)
        {
            var result = await client.CompareAndSetAsync(Key, stored.Value, json, Timeout);
            _refusals = result.Outcome == Outcome.Failed ? _refusals + 1 : 0;
            return result;
        }

        var put = await client.PutAsync(Key, json, Timeout);
        if (put.Outcome != Outcome.Ok)
        {
            // The store refuses all writes, so the earlier failures said nothing about compare-and-set.
            _refusals = 0;
        }

        return put;
    }

    private DataSet? Parse(KvResult stored) => stored.Outcome == Outcome.NotFound ? null
        : DataSet.Parse(stored.Value.Span) ?? throw new UsageException(
            $"data set '{Name}': the description in the key '{KeyText}' is damaged or from a newer release; use another name",
            Flags.DataSet);

    private AttachException Failure(string problem) =>
        new($"data set '{Name}': {TableLayout.Printable(system.Redact(problem))}");
}
