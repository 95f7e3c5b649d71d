using System.Globalization;
using System.Text;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>A history as read from a file.</summary>
/// <param name="Operations">The operations in completion order, followed by the uncompleted ones with an unknown
/// outcome. A long history is stored in a scratch file until it is disposed, and is enumerated one partition at a
/// time.</param>
/// <param name="Truncated">True if the file was truncated, as by a crash. The events before that point are
/// included.</param>
/// <param name="Open">The number of operations without a completion.</param>
public sealed record History(IEnumerable<HistoryOperation> Operations, bool Truncated, int Open) : IDisposable
{
    public HistoryLimits Limits { get; init; } = HistoryLimits.Default;

    /// <summary>The operations, partitioned by key.</summary>
    public IEnumerable<IEnumerable<HistoryOperation>> Parts =>
        Operations is OperationStore { InMemory: null } store ? store.Parts : new[] { Operations };

    /// <summary>
    /// The transactions of a list-append history, whose <see cref="Operations"/> is empty. Null for other models.
    /// </summary>
    public TransactionHistory? Transactions { get; init; }

    /// <summary>The scans, which <see cref="Operations"/> omits. Null unless the header announces them.</summary>
    public ScanHistory? Scans { get; init; }

    /// <summary>The original text of values that are neither harness-generated value IDs nor plain numbers.</summary>
    public HistoryTexts Texts { get; init; } = new();

    /// <summary>The initial values of individual keys.</summary>
    public IReadOnlyDictionary<long, ulong> InitialValues { get; init; } = new Dictionary<long, ulong>();

    /// <summary>The initial value of all other keys. Zero means absent.</summary>
    public ulong InitialForAll { get; init; }

    /// <summary>The data set that the run shared with other writers, or null if the keys were its own.</summary>
    public SharedRecords? DataSet { get; init; }

    /// <inheritdoc cref="CheckOptions.AllowsMisses"/>
    public bool AllowsMisses { get; init; }

    public string Form { get; init; } = "";

    /// <summary>The number of nemesis events, which were skipped.</summary>
    public long PassedOver { get; init; }

    /// <summary>The phases of the run that produced the history. Empty for a standalone history.</summary>
    public IReadOnlyList<PhaseSpan> Phases { get; init; } = [];

    /// <summary>
    /// Returns the reason why a passing check would be vacuous, such as too few successful operations. Returns null if
    /// the check is meaningful.
    /// </summary>
    public string? WhyNoProof()
    {
        if (Transactions is { } all)
        {
            return WhyNoProof(all);
        }

        var kinds = Enum.GetValues<HistoryKind>()
            .Select(kind => (Name: HistoryNames.Of(kind), Tried: 0L, Succeeded: 0L)).ToArray();
        foreach (var operation in Operations)
        {
            kinds[(int)operation.Kind].Tried++;
            kinds[(int)operation.Kind].Succeeded += operation.Outcome == Outcome.Ok ? 1 : 0;
        }

        return SuccessRule.WhyNoProof(kinds);
    }

    public void Dispose()
    {
        (Operations as OperationStore)?.Dispose();
        (Scans?.Log as ScanLog)?.Dispose();
    }

    private static string? WhyNoProof(TransactionHistory all)
    {
        var appends = all.CountAppends();
        var committed = all.CountOf(Outcome.Ok);
        var why = SuccessRule.WhyNoProof([("transaction", all.Count, committed)]) ?? SuccessRule.WhyNoProof(
            [("transaction", all.Count, committed), ("append", appends, all.CountAppends(Outcome.Ok))]);
        if (why is not null)
        {
            return why;
        }

        if (!all.HasReads)
        {
            return "no committed transaction read a list";
        }

        return appends == 0 ? "no transaction appended to a list" : null;
    }
}

public sealed record HistoryReading
{
    /// <summary>The default options, which use the compare-and-set register model.</summary>
    public static HistoryReading Default { get; } = new();

    public HistoryModel Model { get; init; } = HistoryModel.CasRegister;

    /// <summary>
    /// The initial value of all keys, as text. If null, the header's value applies, or else keys start absent.
    /// </summary>
    public string? Initial { get; init; }

    public HistoryLimits Limits { get; init; } = HistoryLimits.Default;

    /// <summary>Cancels reading with an <see cref="OperationCanceledException"/>.</summary>
    public CancellationToken Cancel { get; init; }
}

/// <summary>Reads histories written by the harness or by other tools. See docs/reference/history-format.md.</summary>
public sealed class HistoryReader
{
    /// <summary>The maximum length of an error message, which may quote arbitrary content from the file.</summary>
    private const int MaxMessageLength = 300;

    private readonly Dictionary<int, HistoryEvent> _open = [];
    private readonly OperationStore _operations;
    private readonly HistoryRecords _records;
    private readonly HistoryModel _model;
    private readonly HistoryValues _values;
    private readonly ScanLog _scanLog;
    private bool? _hasInvocations;
    private long _passedOver;
    private long _events;
    private long _latest = long.MinValue;

    private HistoryReader(HistorySource text, HistoryReading reading, OperationStore operations, ScanLog scanLog)
    {
        _scanLog = scanLog;
        _operations = operations;
        _records = new HistoryRecords(text, reading.Cancel);
        _model = reading.Model;
        _values = new HistoryValues(_model);
    }

    private bool IsJepsens => _records.Shape is HistoryShape.Edn or HistoryShape.JepsenLog;

    /// <summary>
    /// Reads a history file, which may be compressed, falling back to the partial file of an unfinished run. Throws
    /// <see cref="ResultsException"/> with the line number if it is malformed.
    /// </summary>
    public static History Read(string path, HistoryReading? reading = null)
    {
        var existing = PartialFile.Existing(path)
            ?? throw new ResultsException($"There is no history at {path}.");
        reading ??= HistoryReading.Default;
        try
        {
            using var file = PartialFile.OpenRead(existing);

            // Put scratch files next to the history, unless it is a device such as /dev/stdin.
            var directory = Path.GetDirectoryName(Path.GetFullPath(existing));
            var limits = reading.Limits with { ScratchDirectory = directory == "/dev" ? null : directory };
            return Read(file, existing, reading with { Limits = limits });
        }
        catch (UnauthorizedAccessException e)
        {
            throw new ResultsException($"Cannot read {existing}: {e.Message}", e);
        }
    }

    /// <summary>
    /// Reads a history from a stream, which may be compressed. <paramref name="name"/> is used in error messages.
    /// </summary>
    public static History Read(Stream stream, string name, HistoryReading? reading = null)
    {
        reading ??= HistoryReading.Default;
        name = HistoryTexts.Printable(name, int.MaxValue);
        HistoryReader? reader = null;
        History? history = null;
        var operations = new OperationStore(reading.Limits);
        var scanLog = new ScanLog(reading.Limits.ScratchDirectory);
        double share = 0;
        try
        {
            using var text = new HistorySource(stream, name);
            reader = new HistoryReader(text, reading, operations, scanLog);
            var truncated = reader._records.Read(reader.Take);
            history = reader.ToHistory(truncated, reading.Initial);
            return history with { Limits = reading.Limits };
        }
        catch (FormatException e)
        {
            var what = HistoryTexts.Printable(e.Message, MaxMessageLength);
            throw new ResultsException(string.Create(
                CultureInfo.InvariantCulture, $"{name} line {reader!._records.Line}: {what}."), e);
        }
        catch (OutOfMemoryException e) when ((share = ShareRead(stream)) >= 0)
        {
            throw new ResultsException(
                OperationList.DoesNotFit(name, operations.Count, share, reader?._values.Transactions?.History), e);
        }
        catch (IOException e)
        {
            throw new ResultsException($"Cannot read {name}: {e.Message}", e);
        }
        finally
        {
            if (history is null)
            {
                operations.Dispose();
                scanLog.Dispose();
            }
        }
    }

    /// <summary>
    /// Returns the fraction of the file read so far, or 0 for a pipe. Must be called before the file is closed.
    /// </summary>
    private static double ShareRead(Stream stream) =>
        stream is { CanSeek: true, Length: > 0 and var length } ? (double)stream.Position / length : 0;

    private History ToHistory(bool truncated, string? initial)
    {
        var transactions = _values.Transactions;
        if (transactions is not null && (initial is not null || _values is not { Initial.Count: 0, InitialForAll: 0 }))
        {
            throw new ResultsException("In the list-append model every list begins empty; remove the initial value.");
        }

        foreach (var invocation in _open.Values.OrderBy(e => e.TimeNanos))
        {
            if (transactions is not null)
            {
                transactions.End(new Transaction(
                    invocation.Process, invocation.TimeNanos, _latest, Outcome.Unknown, invocation.Node));
                continue;
            }

            Add(new HistoryOperation(
                invocation.Process, invocation.Kind, invocation.Key, invocation.Value, invocation.TimeNanos,
                Math.Max(_latest, invocation.TimeNanos), Outcome.Unknown)
                {
                    Expected = invocation.Expected, Session = invocation.Session, Node = invocation.Node,
                });
        }

        _values.Texts.CountsEvents = _values.HaveTimes == false;
        return new History(_operations, truncated, _open.Count)
        {
            Transactions = transactions?.History,
            Scans = _values.Scans is { } setup ? new ScanHistory(setup, _scanLog) : null,
            Texts = _values.Texts,
            InitialValues = _values.Initial,
            DataSet = _values.DataSet,
            InitialForAll = initial is not null ? _values.Parse(initial) : _values.InitialForAll,
            Form = HistoryShapes.Name(_records.Shape),
            PassedOver = _passedOver,
        };
    }

    private void Take(ReadOnlySpan<byte> record)
    {
        if (_values.Transactions is { } transactions)
        {
            if (_values is { NanosPerUnit: 1, HaveTimes: { } hasTimes }
                && TransactionScan.TryRead(record, transactions.Steps, hasTimes, out var usual))
            {
                _events++;
                Pair(usual with { TimeNanos = Time(usual.TimeNanos) });
                return;
            }
        }
        else if (_values is { NanosPerUnit: 1, HaveKeys: not false, HaveTimes: not false }
            && HistoryLineScan.TryRead(record, _model, out var ours))
        {
            _values.HaveKeys = true;
            _values.HaveTimes = true;
            Pair(ours);
            return;
        }

        if (record.Trim(" \t\r"u8).IsEmpty)
        {
            return;
        }

        if (IsJepsens)
        {
            var text = Encoding.UTF8.GetString(record);
            var edn = _records.Shape == HistoryShape.Edn ? text : JepsenLog.ToEdn(text);
            if (edn is null)
            {
                return;
            }

            record = EdnJson.Write(edn);
            _values.MayRoundTimes = true;
        }

        _events++;
        if (HistoryLine.Read(record, _values, out var about, _open) is { } e)
        {
            Pair(e with { TimeNanos = Time(e.TimeNanos) });
        }

        _passedOver += about == LineKind.Nemesis ? 1 : 0;
    }

    /// <summary>
    /// Returns an event's effective time. In Jepsen histories and those without timestamps, file order determines event
    /// order.
    /// </summary>
    private long Time(long nanos) =>
        _values.HaveTimes == false ? _events
        : IsJepsens && nanos <= _latest ? _latest + 1
        : nanos;

    private void Pair(in HistoryEvent e)
    {
        _latest = Math.Max(_latest, e.TimeNanos);
        var transactions = _values.Transactions;
        if (transactions is not null && !(_hasInvocations ??= e.Type == HistoryEventType.Invoke))
        {
            // Completion events alone are enough to check every isolation level except strict serializability.
            transactions.End(e.Type != HistoryEventType.Invoke
                ? new Transaction(e.Process, long.MinValue, e.TimeNanos, e.Outcome, e.Node)
                : throw new FormatException("unexpected invoke event: earlier transactions in this history have only completion events"));
            return;
        }

        if (e.Type == HistoryEventType.Invoke)
        {
            if (!_open.TryAdd(e.Process, e))
            {
                throw new FormatException(
                    $"process {Process(e)} invoked an operation before its previous one completed");
            }

            transactions?.Begin(e.Process);
            return;
        }

        if (!_open.Remove(e.Process, out var invocation))
        {
            throw new FormatException($"process {Process(e)} has a completion event with no matching invocation");
        }

        if (invocation.Kind != e.Kind || invocation.Key != e.Key)
        {
            throw new FormatException(
                $"process {Process(e)} has a completion event whose 'f' or 'key' does not match the invocation");
        }

        if (e.TimeNanos < invocation.TimeNanos)
        {
            throw new FormatException($"process {Process(e)} has a completion event with an earlier 'time' than the invocation");
        }

        if (transactions is not null)
        {
            var node = e.Node ?? invocation.Node;
            if (!transactions.End(new Transaction(e.Process, invocation.TimeNanos, e.TimeNanos, e.Outcome, node)))
            {
                throw new FormatException($"process {Process(e)} completed a transaction whose steps do not match the invocation");
            }

            return;
        }

        if (e is { Type: HistoryEventType.Ok, Kind: HistoryKind.Write or HistoryKind.Cas } && e.Value != 0
            && (e.Value != invocation.Value || e.Expected != invocation.Expected))
        {
            // Accept this as Knossos does: clients of versioned stores fill in the revision when the write completes.
            invocation = IsJepsens
                ? invocation with { Value = e.Value, Expected = e.Expected }
                : throw new FormatException(
                    $"process {Process(e)} completed a write whose 'value' does not match the invocation");
        }

        var value = e.Kind == HistoryKind.Read
            ? e.Value : e.Kind == HistoryKind.Delete ? 0 : invocation.Value;
        Add(new HistoryOperation(
            e.Process, e.Kind, e.Key, value, invocation.TimeNanos, e.TimeNanos, e.Outcome)
        {
            Expected = invocation.Expected, Session = invocation.Session ?? e.Session,
            Node = e.Node ?? invocation.Node, IsCorrupt = e.IsCorrupt,
        }, e.Scan);
    }

    private void Add(in HistoryOperation operation, ScanResult? scan = null)
    {
        if (operation.Kind != HistoryKind.Scan)
        {
            _operations.Add(operation);
        }

        if (_values.Scans is not null)
        {
            _scanLog.Add(operation, scan);
        }
    }

    private string Process(in HistoryEvent e) => HistoryTexts.Process(_values.Texts, e.Process);
}
