using MongoDB.Bson;
using MongoDB.Driver;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Mongo;

/// <summary>
/// An instance of the driver with a single connection, beside its idle one for monitoring. A shared instance would
/// discard all its connections when one fails, and could not keep only those that reach the primary.
/// </summary>
/// <param name="setName">The replica set to which the server must belong, or null for any.</param>
internal sealed class MongoConnection(MongoClient driver, string? setName) : PooledConnection
{
    public const string Admin = "admin";
    public const string SetSetting = "replica_set";

    private IMongoDatabase? _lastDatabase;
    private Task _command = Task.CompletedTask;

    /// <summary>
    /// Runs a command, and leaves it to the server to end it after a timeout. Cancelling it would close the connection,
    /// and the new logins would add to the load of a server that is already slow.
    /// </summary>
    public Task<BsonDocument> RunAsync(string database, BsonDocument command)
    {
        // Creating a handle for each command would take 5 % of the client's CPU time.
        if (_lastDatabase?.DatabaseNamespace.DatabaseName != database)
        {
            _lastDatabase = driver.GetDatabase(database);
        }

        var response = _lastDatabase.RunCommandAsync<BsonDocument>(command);
        _command = response;
        return response;
    }

    /// <summary>Asks for the server's role. Throws if the server is not in the configured replica set.</summary>
    public async Task<MongoHello> HelloAsync()
    {
        var hello = new MongoHello(await RunAsync(Admin, new("hello", 1)));
        if (setName is null || hello.SetName == setName || hello.IsUninitiated)
        {
            return hello;
        }

        var found = hello.SetName is null ? "no replica set" : $"the replica set '{hello.SetName}'";
        throw new StoreFaultException(new StoreFault("wrong replica set")
        {
            Words = $"the server belongs to {found}",
            Mistake = $"belongs to {found}, but '{setName}' was expected; check the client setting '{SetSetting}'",
        });
    }

    // After an error about the server's state, the driver waits for its monitor before it sends another command.
    public override async Task<bool> SettleAsync()
    {
        await _command.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _command.Exception?.InnerException is null or MongoExecutionTimeoutException
            or MongoCommandException and not (MongoNotPrimaryException or MongoNodeIsRecoveringException);
    }

    // The driver blocks while it ends its sessions on the server, which may not respond.
    public override void Close() => _ = Task.Factory.StartNew(() =>
    {
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(driver.Cluster);
        driver.Dispose();
    }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    protected override async Task<StoreFault?> AskRoleAsync() => (await HelloAsync()).Refusal;
}
