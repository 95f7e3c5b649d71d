using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients;

/// <summary>How an operation ended.</summary>
/// <param name="Outcome">What is known about its effect.</param>
/// <param name="Reason">A constant phrase that says why it failed or is unknown; null when neither.</param>
public readonly record struct ClientAnswer(Outcome Outcome, string? Reason = null)
{
    /// <summary>A node whose number is not known, and which need not be the pinned one.</summary>
    public const int OtherNode = -1;

    /// <summary>The value of a get that is ok; nobody changes its buffer any more.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The answer of a scan that is ok.</summary>
    public IReadOnlyList<KvEntry>? Entries { get; init; }

    /// <summary>The steps of a transaction that is ok, with what they found.</summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }

    /// <summary>The node may have passed the read on, instead of answering from its own state.</summary>
    public bool MayBeForwarded { get; init; }

    /// <summary>The store said that this user may not do it.</summary>
    public bool IsDenied { get; init; }

    /// <summary>
    /// The node that answered, or <see cref="OtherNode"/>. Null: the pinned or only node, else nobody knows.
    /// </summary>
    public int? Node { get; init; }
}

/// <summary>
/// What all clients of external stores share: how many operations are outstanding, what is refused at once,
/// and that each operation ends exactly once, at the latest when the client is disposed.
/// </summary>
public abstract class ExternalClient(ExternalClientOptions options) : IKvClient
{
    private const int MaxEndMillis = 5_000;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan TlsCheckPause = TimeSpan.FromMilliseconds(300);

    private int _outstanding;
    private int _closed;
    private string? _fault;
    private volatile bool _hasRead;
    private volatile bool _hasWritten;

    /// <summary>True once the client is being disposed.</summary>
    protected bool IsClosed => Volatile.Read(ref _closed) != 0;

    /// <summary>
    /// One line that says why a client is of no use, such as a wrong password or the last words of its
    /// program; null while there is nothing to say. May be asked at any time, also after disposal.
    /// </summary>
    public string? Fault => Volatile.Read(ref _fault);

    public void Submit(KvOperation operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        var refusal = Interlocked.Increment(ref _outstanding) > options.MaxInFlight ? "client full"
            : IsClosed ? "client closed"
            : operation.Key.IsEmpty && operation.Kind is not (RequestKind.Scan or RequestKind.Transaction) ? "key empty"
            : null;
        if (refusal is null)
        {
            Begin(operation);
        }
        else
        {
            End(operation, new ClientAnswer(Outcome.Failed, refusal));
        }
    }

    public abstract IReadOnlyDictionary<string, long> Counters();

    public IEnumerable<Type> PrepareForFaults() => typeof(ExternalClient).Assembly.GetTypes()
        .Where(type => type.Namespace == GetType().Namespace).Append(GetType());

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (Interlocked.Exchange(ref _closed, 1) != 0)
        {
            return;
        }

        await CloseAsync().ConfigureAwait(false);
        var until = Environment.TickCount64 + MaxEndMillis;
        while (Volatile.Read(ref _outstanding) > 0 && Environment.TickCount64 < until)
        {
            await Task.Delay(Tick).ConfigureAwait(false);
        }

        // Whoever is done with a client must not wait for a library or a program that does not end.
        await Task.WhenAny(ReleaseAsync().AsTask(), Task.Delay(MaxEndMillis)).ConfigureAwait(false);
    }

    /// <summary>
    /// Begins an operation without ever blocking. Its buffers belong to the caller again once it has ended,
    /// so what is sent later than that must be a copy.
    /// </summary>
    protected abstract void Begin(KvOperation operation);

    /// <summary>Sees to it that everything outstanding, and what still comes, ends soon.</summary>
    protected abstract ValueTask CloseAsync();

    /// <summary>Gives back what the client holds; nothing is outstanding.</summary>
    protected abstract ValueTask ReleaseAsync();

    /// <summary>Sets what <see cref="Fault"/> says; the first cause stays.</summary>
    protected void ReportFault(string line) =>
        Interlocked.CompareExchange(ref _fault, options.Redact(line), null);

    /// <summary>Ends an operation; once for each.</summary>
    protected void End(KvOperation operation, in ClientAnswer answer)
    {
        ArgumentNullException.ThrowIfNull(operation);
        var isRead = operation.IsRead;

        // A denial of what was allowed before is the store's doing, and counts like its other errors.
        if (!(isRead ? _hasRead : _hasWritten))
        {
            if (answer.IsDenied)
            {
                ReportFault($"the store denied a {(isRead ? "read" : "write")} ({answer.Reason}); "
                    + "check user and password in client.settings");
            }
            else if (answer.Outcome is not (Outcome.Failed or Outcome.Unknown))
            {
                _ = isRead ? _hasRead = true : _hasWritten = true;
            }
        }

        // Before the completion, which may submit the next operation.
        Interlocked.Decrement(ref _outstanding);
        var node = answer.Node ?? options.PinnedNode ?? (options.Nodes.Count == 1 ? 0 : ClientAnswer.OtherNode);
        if (answer.Steps is { } steps)
        {
            operation.Steps = steps;
        }

        operation.MayBeForwarded = answer.MayBeForwarded;
        operation.CompleteAs(
            answer.Outcome, answer.Value, answer.Reason, answer.Entries, node == ClientAnswer.OtherNode ? null : node);
    }

    /// <summary>Looks for a TLS mismatch as long as the store has answered nothing.</summary>
    private protected async Task WatchTlsAsync(
        ClientSecurity security, IReadOnlyList<string> servers, CancellationToken stop)
    {
        while (Fault is null)
        {
            await Task.Delay(TlsCheckPause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_hasRead || _hasWritten || stop.IsCancellationRequested)
            {
                return;
            }

            var found = await Task.WhenAll(servers.Select(server => security.TlsMismatchAsync(server, stop)))
                .ConfigureAwait(false);
            if (found.FirstOrDefault(line => line is not null) is { } mismatch)
            {
                ReportFault(mismatch);
            }
        }
    }
}
