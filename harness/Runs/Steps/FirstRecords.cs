using System.Text;
using Testbed.Client;
using Testbed.Evaluation;
using Testbed.Harness.Load;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options.Parts;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Steps;

/// <summary>
/// Reads the first records back before loading the rest. If none is returned intact, a mistake in the store description
/// is far more likely than a bug in the store. These reads are not recorded in the history.
/// </summary>
internal sealed class FirstRecords(StoreSetup store, long timeoutNanos, IKvClient client, RunClock clock)
{
    public const int Count = 3;

    private const long PatienceNanos = 15_000_000_000;
    private const long PauseNanos = 100_000_000;

    /// <summary>
    /// The number of trailing characters shown for a long value. Twice as many leading ones are shown.
    /// </summary>
    private const int ShownCharacters = 16;

    /// <summary>Reads the records back. Returns the reason why the run must stop, or null if it can continue.</summary>
    public async Task<Cause?> ReadBackAsync(IReadOnlyList<LoadedRecord> records, CancellationToken cancel)
    {
        var timeout = TimeSpan.FromTicks(timeoutNanos / TimeSpan.NanosecondsPerTick);
        var deadline = clock.NowNanos + Math.Max(PatienceNanos, store.Promises.MaxStalenessNanos ?? 0);
        while (true)
        {
            var asking = records.Select(async record => new Read(record, await client.GetAsync(record.Key, timeout)));
            var reads = await Task.WhenAll(asking).WaitAsync(cancel);
            var garbled = Array.Find(reads, read => read.IsGarbled);
            if (Array.Exists(reads, read => read.IsRecord))
            {
                // One record is intact, so the client is configured correctly and the store is responsible for any
                // corrupt value.
                return garbled is null ? null : new Cause(CauseKind.CorruptRead, "a value is corrupt: " + Describe(garbled));
            }

            // Caches and stores without consistency guarantees are allowed to drop records.
            var mayForget = store.Promises.AllowsMisses || !store.Promises.All.Any();
            if (mayForget && Array.TrueForAll(reads, read => read.Answer.Outcome == Outcome.NotFound))
            {
                return null;
            }

            if (garbled is not null || clock.NowNanos >= deadline)
            {
                var description = store.System.Source.Path is { } file ? Path.GetFileName(file) : "the store description";
                return new Cause(CauseKind.RecordsNotReadBack,
                    $"the first records do not read back as written: {Describe(garbled ?? reads[0])}; "
                    + $"check the client's read and write operations in {description}");
            }

            await clock.DelayUntilAsync(clock.NowNanos + PauseNanos, cancel);
        }
    }

    private string Describe(Read read)
    {
        var answer = read.Answer.Outcome switch
        {
            Outcome.Ok => "came back as " + Quote(read.Answer.Value.Span),
            Outcome.NotFound => "is absent",
            _ => "cannot be read: " + read.Answer.Reason,
        };
        return $"{Encoding.UTF8.GetString(read.Record.Key)} was written as {Quote(read.Record.Value)}, and {answer}";
    }

    /// <summary>
    /// Quotes a value. Binary values are shown in base64, as text clients send them, so that anything the store added
    /// stands out.
    /// </summary>
    private string Quote(ReadOnlySpan<byte> value)
    {
        var text = System.Text.Unicode.Utf8.IsValid(value) && !value.Contains((byte)0)
            ? store.System.Redact(Encoding.UTF8.GetString(value))
            : "base64:" + Convert.ToBase64String(value);
        if (text.Length > 3 * ShownCharacters)
        {
            text = $"{text[..(2 * ShownCharacters)]}...{text[^ShownCharacters..]}";
        }

        return $"'{TableLayout.Printable(text)}' ({Units.Count(value.Length, "byte")})";
    }

    private sealed record Read(LoadedRecord Record, KvResult Answer)
    {
        /// <summary>True for any intact record. The checker decides whether it is the right version.</summary>
        public bool IsRecord => Answer.Outcome == Outcome.Ok
            && RecordValue.Check(Answer.Value.Span, RecordValue.HashKey(Record.Key), out _) != RecordCheck.Corrupt;

        public bool IsGarbled => Answer.Outcome == Outcome.Ok && !IsRecord;
    }
}
