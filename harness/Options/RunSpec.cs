using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Harness;

/// <summary>
/// Specifies a run. Each property corresponds to an option of <c>harness run</c>, and is null or empty if it is not
/// set. An out-of-range value throws <see cref="UsageException"/> immediately; conflicting values throw when the run
/// starts.
/// </summary>
public sealed partial record RunSpec
{
    /// <summary>Creates a spec for the given store, with all other options at their defaults.</summary>
    public RunSpec(StoreSpec store) => Store = store;

    /// <summary>The store under test.</summary>
    public StoreSpec Store
    {
        get => new(Get(Flags.Strategy));
        init => Values = With(Flags.Strategy, value.Description).Values;
    }

    /// <summary>
    /// The number of nodes to start. The default is 5, adjusted to the range that the store supports.
    /// </summary>
    public int? Nodes
    {
        get => Get(Flags.Nodes)?.Count;
        init => Values = Checked(Flags.Nodes, value is { } count ? new NodeChoice(count, []) : null);
    }

    /// <summary>How durable a write must be before it is acknowledged.</summary>
    public DurabilityLevel? Durability
    {
        get => (DurabilityLevel?)Find(Flags.Level);
        init => Values = Checked(Flags.Level, (Durability?)value);
    }

    /// <summary>
    /// The workload: YCSB <c>a</c> to <c>f</c>, <c>cas</c>, <c>set</c>, or a property file. The default is <c>a</c>.
    /// </summary>
    public string? Workload
    {
        get => (string?)Boxed(Flags.Workload);
        init => Values = Checked(Flags.Workload, value);
    }

    /// <summary>The number of records to load first. The default is 1,000.</summary>
    public long? Records { get => Find(Flags.Records); init => Values = Checked(Flags.Records, value); }

    /// <summary>
    /// The operations offered per second, or infinity for a closed loop. The default is 200. It is null for stages
    /// and for a share of the peak, which are set as in <c>WithOption("--rate", "100..900")</c>.
    /// </summary>
    public double? Rate
    {
        get => Boxed(Flags.Rate) switch
        {
            LoadShape { HasStages: false } shape and not PeakShare => shape.FixedRate ?? double.PositiveInfinity,
            _ => null,
        };
        init => Values = Checked(Flags.Rate, value is { } rate ? RateText.Unchecked(rate) : null);
    }

    /// <summary>The number of logical clients. The default is 64.</summary>
    public int? Clients { get => Find(Flags.Clients); init => Values = Checked(Flags.Clients, value); }

    /// <summary>The duration of the measurement. The default is 10 s.</summary>
    public TimeSpan? Duration
    {
        get => Time(Flags.Duration);
        init => Values = Checked(Flags.Duration, value);
    }

    /// <summary>The duration of the warm-up before the measurement. The default is 1 s.</summary>
    public TimeSpan? Warmup { get => Time(Flags.Warmup); init => Values = Checked(Flags.Warmup, value); }

    /// <summary>The timeout of each operation. The default is 1 s.</summary>
    public TimeSpan? Timeout { get => Time(Flags.Timeout); init => Values = Checked(Flags.Timeout, value); }

    /// <summary>The seed for all random choices. By default a random seed is used and reported in the result.</summary>
    public ulong? Seed { get => Find(Flags.Seed); init => Values = Checked(Flags.Seed, value); }

    /// <summary>Faults to inject, such as <c>kill:leader@2s for 1s</c>.</summary>
    public IReadOnlyList<string> Faults
    {
        get => Get(Flags.Fault);
        init => Values = Checked(Flags.Fault, value);
    }

    /// <summary>
    /// The number of failovers to measure, one after another. The default workload is then <c>set</c>, and
    /// <see cref="Duration"/> only limits the run.
    /// </summary>
    public int? Failovers { get => Find(Flags.Failovers); init => Values = Checked(Flags.Failovers, value); }

    /// <summary>The fault behind each failover: <c>kill</c> (the default), <c>partition</c> or <c>pause</c>.</summary>
    public string? FailoverBy
    {
        get => Has(Flags.FailoverBy) ? Get(Flags.FailoverBy) : null;
        init => Values = Checked(Flags.FailoverBy, value);
    }

    /// <summary>A shell command that causes each failover, in place of a fault.</summary>
    public string? Trigger { get => Get(Flags.Trigger); init => Values = Checked(Flags.Trigger, value); }

    /// <summary>
    /// The application to measure beside a running store: a URL, a method and a URL, or a <c>.http</c> file.
    /// </summary>
    public string? App
    {
        get => Get(Flags.App);
        init => Values = Reading(Flags.App, value is null ? [] : [value]).Values;
    }

    /// <summary>
    /// The guarantees to check, such as <c>read-your-writes</c> or <c>staleness &lt;= 500ms</c>. Defaults to the
    /// guarantees that the store declares.
    /// </summary>
    public IReadOnlyList<string> Promises
    {
        get => Get(Flags.Promises) is { } said ? Evaluation.PromiseText.Of(said).Split(", ") : [];
        init => Values = Reading(Flags.Promises, value.Count == 0 ? [] : [string.Join(',', value)]).Values;
    }

    /// <summary>The thresholds that the run must meet, such as <c>read.p99 &lt; 20ms</c>.</summary>
    public IReadOnlyList<string> Thresholds
    {
        get => [.. Get(Flags.Threshold).Select(limit => limit.Text)];
        init => Values = Reading(Flags.Threshold, value).Values;
    }

    /// <summary>
    /// The parent of the run's directory. The default is <c>results/runs</c> in the current directory.
    /// </summary>
    public string? ResultsDirectory
    {
        get => Get(Flags.Results);
        init => Values = Checked(Flags.Results, value);
    }

    /// <summary>
    /// Returns a copy with any option of <c>harness run</c> set, as in <c>WithOption("--chaos", "rough")</c>.
    /// </summary>
    /// <param name="name">The name of the option.</param>
    /// <param name="values">The values: none for a switch, or several for a repeatable option.</param>
    public RunSpec WithOption(string name, params string[] values)
    {
        var flag = Flags.Find(name) ?? throw new UsageException(
            $"unknown run option {name}{Suggestions.Hint(name, Flags.All.Select(each => each.Name))}");
        UsageException.ThrowIf(values.Length == 0 && !flag.Form.IsSwitch, $"{name} needs a value");
        UsageException.ThrowIf(values.Length > 1 && !flag.Form.IsRepeatable, $"{name} takes one value");
        return Reading(flag, values.DefaultIfEmpty(""));
    }

    /// <summary>Formats the spec as arguments of <c>harness run</c>.</summary>
    public override string ToString() => string.Join(' ', Arguments.Select(Evaluation.ShellWord.Quote));

    /// <summary>Returns true if both specs set the same options in the same order.</summary>
    public bool Equals(RunSpec? other) => other is not null && WithPasswords().SequenceEqual(other.WithPasswords());

    /// <inheritdoc/>
    public override int GetHashCode() => ToString().GetHashCode(StringComparison.Ordinal);

    private IEnumerable<(string Name, string Text)> WithPasswords() =>
        from value in Said.Values
        from text in value.Flag.Form.WriteBoxed(value.Value)
        select (value.Flag.Name, text);

    private TimeSpan? Time(Flag<long> flag) =>
        Find(flag) is { } nanos ? TimeSpan.FromTicks(nanos / TimeSpan.NanosecondsPerTick) : null;

    /// <summary>
    /// Validates a value set from code by formatting and parsing it, so that the command line's bounds apply.
    /// </summary>
    private IReadOnlyList<FlagValue> Checked(Flag flag, object? value) => Reading(flag, value is null ? []
        : flag.Form.WriteBoxed(value is TimeSpan time ? (long)time.TotalNanoseconds : value)).Values;

    private RunSpec Reading(Flag flag, IEnumerable<string> texts) =>
        Read(texts.Select(text => new FlagText(flag, text, Origin.Given)), Environment.CurrentDirectory)
            .Values is [var value] ? With(value) : Without(flag);
}

/// <summary>How durable a write is when it is acknowledged.</summary>
public enum DurabilityLevel
{
    /// <summary>The write is in the node's memory.</summary>
    Memory = Durability.Memory,

    /// <summary>The write is in the OS page cache and survives a process crash.</summary>
    Os = Durability.Os,

    /// <summary>The write is on disk and survives a power failure.</summary>
    Fsync = Durability.Fsync,
}
