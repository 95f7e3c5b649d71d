using System.Text;
using Testbed.Client;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;

namespace Testbed.Harness.Series.Doctor;

/// <summary>
/// Sends each kind of request to a store and verifies the result. Methods return an error message, or null on success.
/// </summary>
internal sealed class RequestTrial(IKvClient client, TimeSpan patience, TimeProvider time, CancellationToken cancel)
{
    public const int Writers = 16;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // Values are binary. A client that decodes them as UTF-8 or truncates them at a zero byte must fail here.
    private static readonly byte[] First = [.. "first"u8, 0, 0xff, .. "\r\n"u8];
    private static readonly byte[] Second = [.. First, .. "second"u8];

    // Use a unique prefix, since the store may already hold data.
    private readonly byte[] _prefix = [.. "doctor-"u8, .. Guid.NewGuid().ToString("N")[..8].Select(c => (byte)c)];

    private readonly SortedSet<char> _names = [];
    private bool _hasSucceeded;

    public string Prefix => Encoding.ASCII.GetString(_prefix);

    /// <summary>True if the last request failed with an error rather than returning a result.</summary>
    public bool WasRefused { get; private set; }

    /// <summary>The node that served the last request, or null if the client does not report it.</summary>
    public int? LastNode { get; private set; }

    /// <summary>
    /// Tests concurrent writes. Retries once, in case of an election or connections that are still opening.
    /// </summary>
    public async Task<string?> WriteConcurrentlyAsync() =>
        await WriteAtOnceAsync() is null ? null : await WriteAtOnceAsync();

    /// <summary>Keeps writing until the task completes, so that a fault has traffic and syncs to act on.</summary>
    public async Task WriteDuringAsync(Task task)
    {
        while (!task.IsCompleted)
        {
            _ = client.PutAsync(Key('w'), First, Timeout);
            await Task.Delay(Pause, time, cancel);
        }
    }

    public Task<string?> WriteAsync(char name) =>
        RetryAsync(() => client.PutAsync(Key(name), First, Timeout), patience);

    public Task<string?> TransactAsync(char name)
    {
        var list = Encoding.ASCII.GetString(Key(name));
        return RetryAsync(() => client.TransactAsync([new(0, list, 1), new(0, list)], Timeout), Timeout);
    }

    /// <summary>
    /// Retries a request, since a cluster that has just started or lost a node may have no leader yet.
    /// </summary>
    private Task<string?> RetryAsync(Func<Task<KvResult>> request, TimeSpan limit) =>
        time.PollAsync(Pause, limit, cancel)
            .UntilAsync(() => ExpectAsync(request(), Outcome.Ok), why => why is null || client.Fault is not null);

    public Task<string?> HoldsAsync(char name) => HoldsAsync(name, First);

    public async Task<string?> ReadAsync(char written) => await HoldsAsync(written) ?? await HoldsAsync('-', null);

    public async Task<string?> CompareAndSetAsync(char name) =>
        await WriteAsync(name)
        ?? await ExpectAsync(client.CompareAndSetAsync(Key(name), First, Second, Timeout), Outcome.Ok)
        ?? await ExpectAsync(client.CompareAndSetAsync(Key(name), First, First, Timeout), Outcome.PreconditionFailed)
        ?? await HoldsAsync(name, Second);

    public async Task<string?> ScanAsync(char written)
    {
        var scan = client.ScanAsync(_prefix, 1, Timeout);
        return await ExpectAsync(scan, Outcome.Ok)
            ?? ((await scan).Entries is [var entry] && entry.Key.Span.SequenceEqual(Key(written))
                ? null : "a scan with limit 1 did not return the expected key");
    }

    public async Task<string?> DeleteAsync(char name) =>
        await WriteAsync(name)
        ?? await ExpectAsync(client.DeleteAsync(Key(name), Timeout), Outcome.Ok)
        ?? await HoldsAsync(name, null);

    /// <summary>Deletes every key that a request has named, even after cancellation.</summary>
    public async Task<string?> DeleteAllAsync()
    {
        foreach (var name in _names.ToList())
        {
            var result = await time.PollAsync(Pause, Timeout, CancellationToken.None).UntilAsync(
                () => client.DeleteAsync(Key(name), Timeout), each => IsDone(each) || !_hasSucceeded);
            if (!IsDone(result))
            {
                // A store that has refused every request holds no key.
                return _hasSucceeded ? result.Reason ?? "the store did not answer" : null;
            }
        }

        return null;

        static bool IsDone(KvResult result) => result.Outcome is Outcome.Ok or Outcome.NotFound;
    }

    private async Task<string?> WriteAtOnceAsync()
    {
        var writes = Enumerable.Range('A', Writers).Select(name => client.PutAsync(Key((char)name), First, Timeout));
        var answers = await Task.WhenAll(writes.Select(write => ExpectAsync(write, Outcome.Ok)));
        var errors = answers.OfType<string>().ToList();
        return errors.Count <= Writers / 4 ? null
            : FormattableString.Invariant($"{errors.Count} of {Writers} concurrent writes failed: {errors[0]}");
    }

    /// <summary>
    /// Reads until the key has the expected value. The smoke test tolerates brief replica lag; only a full run checks
    /// whether stale reads are allowed.
    /// </summary>
    private Task<string?> HoldsAsync(char name, byte[]? value) =>
        time.PollAsync(Pause, Timeout, cancel).UntilAsync(
            async () =>
            {
                var read = client.GetAsync(Key(name), Timeout);
                return await ExpectAsync(read, value is null ? Outcome.NotFound : Outcome.Ok)
                    ?? ((await read).Value.Span.SequenceEqual(value) ? null
                        : "a read returned different bytes than were written; values are binary, not text");
            },
            why => why is null);

    private async Task<string?> ExpectAsync(Task<KvResult> request, Outcome expected)
    {
        var result = await request.WaitAsync(cancel);
        LastNode = result.Node;
        _hasSucceeded |= result.Outcome == Outcome.Ok;
        WasRefused = result.Outcome is Outcome.Failed or Outcome.Unknown;
        return result.Outcome == expected ? null : client.Fault ?? result.Reason
            ?? $"the response was {OutcomeNames.Of(result.Outcome)}, expected {OutcomeNames.Of(expected)}";
    }

    private byte[] Key(char name)
    {
        // A fault trial writes beside its other requests.
        lock (_names)
        {
            _names.Add(name);
        }

        return [.. _prefix, (byte)name];
    }
}
