using System.Collections.Concurrent;
using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Runs operations through a user's <see cref="IStoreClient"/>, tolerating calls that throw or block.
/// </summary>
internal sealed class ClassClient : ExternalClient
{
    // Limit the number of distinct failure reasons, because each gets its own counter and every error message could be
    // unique.
    private const int MaxReasons = 100;
    private const int MaxReasonLength = 200;

    private readonly IStoreClient? _store;
    private readonly Func<string, string> _redact;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, string> _reasons = new(StringComparer.Ordinal);
    private long _calls;

    private ClassClient(ExternalClientOptions options, Func<ExternalClientOptions, IStoreClient> connect)
        : base(options)
    {
        _redact = options.Redact;
        try
        {
            _store = connect(options) ?? throw new InvalidOperationException("the factory returned null");
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            ReportFault("the client could not be created: " + ReasonOf(e));
        }
    }

    /// <summary>Returns a client kind that creates its clients with the given factory.</summary>
    public static ClientKind KindOf(Func<ExternalClientOptions, IStoreClient> connect) =>
        new("class", options => new ClassClient(options, connect))
        {
            CanScan = false, CanTransact = false, Settings = [], OpenQueries = null, Server = null, IsInProcess = true,
        };

    public override IReadOnlyDictionary<string, long> Counters() =>
        new Dictionary<string, long> { [ClientCounterNames.ClassCalls] = Interlocked.Read(ref _calls) };

    protected override void Begin(KvOperation operation) => _ = CarryOutAsync(operation);

    protected override async ValueTask CloseAsync() =>
        await _stop.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    protected override ValueTask ReleaseAsync() => new(Task.Run(() => DisposeStoreAsync(_store)));

    public static async Task DisposeStoreAsync(IStoreClient? store)
    {
        if (store is IAsyncDisposable disposable)
        {
            await disposable.DisposeAsync();
        }
        else
        {
            (store as IDisposable)?.Dispose();
        }
    }

    private async Task CarryOutAsync(KvOperation operation)
    {
        // Copy the data, because the client may still hold it when the operation object is reused.
        var (kind, key) = (operation.Kind, Encoding.UTF8.GetString(operation.Key.Span));
        var value = kind is RequestKind.Put or RequestKind.CompareAndSet ? operation.Value.ToArray() : [];
        var expected = operation.ExpectsValue ? operation.Expected.ToArray() : null;
        var isLocal = operation.ReadsReplica;
        var timeout = TimeSpan.FromMicroseconds(operation.TimeoutMicros);
        using var call = new CancellationTokenSource();
        var cancel = call.Token;
        if (_store is not null)
        {
            // The class hides its own requests, so each call counts as one.
            operation.Sends = 1;
            Interlocked.Increment(ref _calls);
        }

        ClientAnswer answer;
        try
        {
            // Call on the thread pool, so that a blocking client cannot delay the load schedule.
            answer = await Task.Run(() => CallAsync(kind, key, value, expected, isLocal, cancel), cancel)
                .WaitAsync(timeout, Time, _stop.Token);
        }
        catch (OperationFailedException failed)
        {
            answer = new ClientAnswer(Outcome.Failed, ReasonOf(failed));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            answer = new ClientAnswer(
                kind == RequestKind.Get ? Outcome.Failed : Outcome.Unknown,
                IsClosed ? "client closed" : e is TimeoutException ? "no answer before the deadline" : ReasonOf(e));
        }

        End(operation, answer with { MayBeForwarded = _store is not ILocalReader });
        if (answer.Reason is not null)
        {
            await call.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<ClientAnswer> CallAsync(
        RequestKind kind, string key, byte[] value, byte[]? expected, bool isLocal, CancellationToken cancel)
    {
        var store = _store ?? throw new OperationFailedException("there is no client");
        switch (kind)
        {
            case RequestKind.Get:
                var reading = isLocal && store is ILocalReader local
                    ? local.ReadLocalAsync(key, cancel)
                    : store.ReadAsync(key, cancel);
                return await reading is { } read
                    ? new ClientAnswer(Outcome.Ok) { Value = read.ToArray() }
                    : new ClientAnswer(Outcome.NotFound);
            case RequestKind.Put:
                await store.WriteAsync(key, value, cancel);
                return new ClientAnswer(Outcome.Ok);
            case RequestKind.Delete:
                await store.DeleteAsync(key, cancel);
                return new ClientAnswer(Outcome.Ok);
            case RequestKind.CompareAndSet:
                var isSet = await store.CompareAndSetAsync(key, expected, value, cancel);
                return new ClientAnswer(isSet ? Outcome.Ok : Outcome.PreconditionFailed);
            default:
                return new ClientAnswer(Outcome.Failed, "a client class does not support scans");
        }
    }

    private string ReasonOf(Exception e)
    {
        var text = _redact(e is OperationFailedException ? e.Message : $"{e.GetType().Name}: {e.Message}");
        text = string.Concat(text.Take(MaxReasonLength).Select(c => char.IsControl(c) ? ' ' : c));
        return _reasons.TryGetValue(text, out var known) ? known
            : _reasons.Count < MaxReasons ? _reasons.GetOrAdd(text, text) : "other errors";
    }
}
