using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>A user's application. It has data in a store, and keeps writing and logging in.</summary>
internal sealed class Application : IAsyncDisposable
{
    private const int Keys = 200;

    /// <summary>Only a lock-out makes a request wait this long, even on a busy machine.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly byte[] Value = new byte[500];

    private readonly ClientKind _kind;
    private readonly ExternalClientOptions _options;
    private readonly IKvClient _client;
    private readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(500));
    private Task _working = Task.CompletedTask;

    /// <param name="settings">The client settings, as NAME=VALUE.</param>
    public Application(ClientKind kind, string address, params string[] settings)
    {
        _kind = kind;
        _options = new ExternalClientOptions
        {
            Nodes = [address], Seed = 1, MaxConnections = 2, IsAttached = true,
            Settings = settings.Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]),
        };
        _client = kind.Connect(_options);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Waits for the store, writes the data, and begins to work.</summary>
    public async Task StartAsync()
    {
        for (var polls = 0; (await _client.GetAsync(Key(0), TimeSpan.FromSeconds(1))).Reason is { } why; polls++)
        {
            Assert.True(polls < 180, why);
            await _timer.WaitForNextTickAsync(Cancel);
        }

        for (var key = 0; key < Keys; key++)
        {
            await WriteAsync(key);
        }

        _working = WorkAsync();
    }

    /// <summary>Stops the work. Asserts that none of it failed, that all data is there, and that writes work.</summary>
    public async Task AssertUnharmedAsync()
    {
        _timer.Dispose();
        await _working;
        for (var key = 0; key < Keys; key++)
        {
            Assert.Equal(Outcome.Ok, (await _client.GetAsync(Key(key), Patience)).Outcome);
        }

        await WriteAsync(Keys + 1);
    }

    /// <summary>Sends a query on a new connection.</summary>
    public async Task<string> AskAsync(string query)
    {
        using var queries = _kind.OpenQueries!(_options);
        return await queries.QueryAsync(query, Cancel).WaitAsync(Patience, Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await Task.WhenAny(_working);
        await _client.DisposeAsync();
    }

    private static byte[] Key(int number) => Encoding.ASCII.GetBytes($"app-{number}");

    private async Task WriteAsync(int key) => Assert.Null((await _client.PutAsync(Key(key), Value, Patience)).Reason);

    private async Task WorkAsync()
    {
        while (await _timer.WaitForNextTickAsync(Cancel))
        {
            await WriteAsync(Keys);
            using var login = _kind.OpenQueries!(_options);
            await login.RoundTripAsync(Cancel).WaitAsync(Patience, Cancel);
        }
    }
}
