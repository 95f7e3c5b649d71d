using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients;

/// <summary>The result of an operation.</summary>
/// <param name="Outcome">Indicates whether the operation took effect, if that is known.</param>
/// <param name="Reason">A short error message for a failed or unknown outcome, used to group failures in reports. Null
/// on success.</param>
public readonly record struct ClientAnswer(Outcome Outcome, string? Reason = null)
{
    /// <summary>The value of <c>Node</c> when the client cannot tell which node responded.</summary>
    public const int OtherNode = -1;

    /// <summary>The server's or driver's own message, unredacted. Reports show it after the reason.</summary>
    public string? Words { get; init; }

    /// <summary>The value of a successful get. Its buffer must not be modified afterwards.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The entries of a successful scan.</summary>
    public IReadOnlyList<KvEntry>? Entries { get; init; }

    /// <summary>The steps of a successful transaction, with the results of its reads.</summary>
    public IReadOnlyList<ListStep>? Steps { get; init; }

    /// <summary>True if the node may have forwarded the read instead of serving it from its local state.</summary>
    public bool MayBeForwarded { get; init; }

    /// <summary>True if the store denied this user access.</summary>
    public bool IsDenied { get; init; }

    /// <inheritdoc cref="KvOperation.QueuedNanos"/>
    public TimeSpan Queued { get; init; }

    /// <inheritdoc cref="KvOperation.EndedInQueue"/>
    public bool EndedInQueue { get; init; }

    /// <summary>
    /// The index of the node that responded, or <see cref="OtherNode"/>. If null, the response is attributed to the
    /// node that the client is pinned to, or to the only node of a single-node cluster. Otherwise the node is unknown.
    /// </summary>
    public int? Node { get; init; }
}

/// <summary>
/// The base class for clients of external stores. It limits the outstanding operations and rejects invalid ones. Each
/// operation completes exactly once, at the latest when the client is disposed.
/// </summary>
public abstract class ExternalClient(ExternalClientOptions options) : IKvClient
{
    private static readonly TimeSpan MaxEnd = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan TlsCheckPause = TimeSpan.FromMilliseconds(300);

    private readonly ErrorPhrases _phrases = new(options.Redact);
    private int _outstanding;
    private int _closed;
    private string? _fault;
    private volatile bool _hasRead;
    private volatile bool _hasWritten;

    /// <summary>True once the client is being disposed.</summary>
    protected bool IsClosed => Volatile.Read(ref _closed) != 0;

    /// <summary>Tells the user what to do if the store denies an operation.</summary>
    protected virtual string DenialAdvice =>
        "check the user and its permissions; if a password is missing, " + StoreFault.PasswordAdvice;

    /// <summary>
    /// A one-line explanation of why the client is unusable, such as a wrong password or its program's last error. Null
    /// if there is no such problem. Safe to read at any time, even after disposal.
    /// </summary>
    public string? Fault => Volatile.Read(ref _fault);

    /// <summary>Notes for the summary about problems that the client worked around.</summary>
    public virtual IEnumerable<string> Warnings => [];

    /// <inheritdoc cref="ExternalClientOptions.Time"/>
    private protected TimeProvider Time => options.Time;

    public void Submit(KvOperation operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        operation.Sends = 0;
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

    public virtual IEnumerable<Type> PrepareForFaults() => typeof(ExternalClient).Assembly.GetTypes()
        .Where(type => type.Namespace == GetType().Namespace).Append(GetType());

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (Interlocked.Exchange(ref _closed, 1) != 0)
        {
            return;
        }

        await CloseAsync();
        var begun = Time.GetTimestamp();
        while (Volatile.Read(ref _outstanding) > 0 && Time.GetElapsedTime(begun) < MaxEnd)
        {
            await Task.Delay(Tick, Time);
        }

        // Limit the wait, so that a stuck library or program cannot hang disposal.
        await Task.WhenAny(ReleaseAsync().AsTask(), Task.Delay(MaxEnd, Time));
    }

    /// <summary>Opens the connections that the next phase needs. It may end early if the store refuses them.</summary>
    internal virtual Task OpenAsync(Opening opening, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Waits until the server has ended the write of a client for a single use.</summary>
    internal virtual Task SettleAsync() => Task.CompletedTask;

    /// <summary>
    /// Returns true if a client for a single use still has its connection after a failed write, and the server has not
    /// said that it is a replica.
    /// </summary>
    internal virtual Task<bool> StaysConnectedAsync() => Task.FromResult(false);

    /// <summary>Closes the pooled connections that are not in use.</summary>
    internal virtual void CloseIdle()
    {
    }

    /// <summary>
    /// Starts an operation. Must not block. The caller reuses the operation's buffers once it completes, so copy any
    /// data that may be sent later. Count each sending in <see cref="KvOperation.Sends"/>.
    /// </summary>
    protected abstract void Begin(KvOperation operation);

    /// <summary>Makes all outstanding and future operations complete promptly.</summary>
    protected abstract ValueTask CloseAsync();

    /// <summary>Releases the client's resources after the outstanding operations have completed.</summary>
    protected abstract ValueTask ReleaseAsync();

    /// <summary>Sets <see cref="Fault"/>, unless it is already set.</summary>
    protected void ReportFault(string line) =>
        Interlocked.CompareExchange(ref _fault, ErrorPhrases.Printable(options.Redact(line)), null);

    /// <summary>Returns a reason followed by the server's words, redacted and printable.</summary>
    protected string Phrase(string reason, string? words) => _phrases.Of(reason, words);

    /// <summary>Completes an operation. Call it exactly once per operation.</summary>
    protected void End(KvOperation operation, in ClientAnswer answer)
    {
        ArgumentNullException.ThrowIfNull(operation);
        var isRead = operation.IsRead;
        var reason = answer.Reason is null ? null : Phrase(answer.Reason, answer.Words);

        // Treat "access denied" as a configuration error only until the first success. After that, the credentials are
        // known to be valid, so it is an ordinary store error.
        if (!(isRead ? _hasRead : _hasWritten))
        {
            // A user who may not send batches may still write single records.
            if (answer.IsDenied && operation is not BatchWrite { Records.Count: > 1 })
            {
                ReportFault($"the store denied a {(isRead ? "read" : "write")} ({reason}); {DenialAdvice}");
            }
            else if (answer.Outcome is not (Outcome.Failed or Outcome.Unknown))
            {
                _ = isRead ? _hasRead = true : _hasWritten = true;
            }
        }

        // Decrement first, because the completion callback may submit the next operation.
        Interlocked.Decrement(ref _outstanding);
        var node = answer.Node ?? options.PinnedNode ?? (options.Nodes.Count == 1 ? 0 : ClientAnswer.OtherNode);
        if (answer.Steps is { } steps)
        {
            operation.Steps = steps;
        }

        operation.MayBeForwarded = answer.MayBeForwarded;
        operation.QueuedNanos = answer.Queued.Ticks * TimeSpan.NanosecondsPerTick;
        operation.EndedInQueue = answer.EndedInQueue;
        operation.CompleteAs(
            answer.Outcome, answer.Value, reason, answer.Entries, node == ClientAnswer.OtherNode ? null : node);
    }

    /// <summary>Checks periodically for a TLS mismatch until the first operation succeeds.</summary>
    private protected async Task WatchTlsAsync(
        ClientSecurity security, IReadOnlyList<string> servers, CancellationToken stop)
    {
        while (Fault is null && !options.IsSingleUse)
        {
            await Task.Delay(TlsCheckPause, Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_hasRead || _hasWritten || stop.IsCancellationRequested)
            {
                return;
            }

            var found = await Task.WhenAll(servers.Select(server => security.TlsMismatchAsync(server, stop)));
            if (found.FirstOrDefault(line => line is not null) is { } mismatch)
            {
                ReportFault(mismatch);
            }
        }
    }
}
