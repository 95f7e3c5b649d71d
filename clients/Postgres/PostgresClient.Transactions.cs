using Npgsql;
using Testbed.Operations;

namespace Testbed.Clients.Postgres;

internal sealed partial class PostgresClient
{
    private const string IsolationSetting = "isolation";
    private const string RepeatableRead = "REPEATABLE READ";
    private const string Serializable = "SERIALIZABLE";

    /// <summary>
    /// Returns the configured isolation level. The default is the weakest PostgreSQL level that provides the isolation
    /// guarantee being checked.
    /// </summary>
    private static string LevelOf(ExternalClientOptions options)
    {
        var said = options.Settings.GetValueOrDefault(IsolationSetting) ?? options.Isolation ?? Serializable;
        return string.Concat(said.Where(char.IsLetter)).ToLowerInvariant() switch
        {
            "readcommitted" => "READ COMMITTED",
            "repeatableread" or "snapshotisolation" => RepeatableRead,
            "serializable" or "strictserializable" => Serializable,
            _ => throw new ExternalClientException(
                $"the client setting '{IsolationSetting}' must be 'read-committed', 'repeatable-read' or 'serializable'; got '{said}'"),
        };
    }

    /// <summary>
    /// Runs a transaction with one statement per step, as an application would. A failure before COMMIT is sent has no
    /// effect, because a connection is rolled back when it returns to the pool.
    /// </summary>
    private async Task<(ClientAnswer? Answer, StoreFault? Fault)> TransactAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        // Request READ WRITE explicitly, so that the transaction fails if the node is a standby. Replica reads use at
        // most REPEATABLE READ, because standbys do not support SERIALIZABLE.
        var begin = !call.ReadsReplica ? $"BEGIN ISOLATION LEVEL {_level} READ WRITE"
            : $"BEGIN ISOLATION LEVEL {(_level == Serializable ? RepeatableRead : _level)} READ ONLY";
        var connection = await (call.IsRead ? _reads : _writes)[node].OpenConnectionAsync(cancel).ConfigureAwait(false);
        Task statement = Task.CompletedTask;
        try
        {
            await AskAsync(begin).ConfigureAwait(false);
            var steps = call.Steps.ToArray();
            foreach (var (i, step) in call.Steps.Index())
            {
                if (step.Appended is { } value)
                {
                    await AskAsync(Insert + "UPDATE SET v = testbed_kv.v || excluded.v",
                        ListText.KeyOf(step), ListText.Element(value)).ConfigureAwait(false);
                    continue;
                }

                var row = await AskAsync("SELECT v FROM testbed_kv WHERE k = $1", ListText.KeyOf(step))
                    .ConfigureAwait(false);
                steps[i] = step with { Found = ListText.Parse(row[0] as byte[]) };
            }

            call.IsWritten = !call.IsRead;
            await AskAsync("COMMIT").ConfigureAwait(false);
            return (new ClientAnswer(Outcome.Ok) { Steps = steps, Node = node }, null);
        }
        catch (PostgresException error) when (PostgresFaults.WhyAborted(error) is { } reason)
        {
            return (new ClientAnswer(Outcome.Aborted, reason) { Node = node }, null);
        }
        finally
        {
            _ = ReleaseAfterAsync(statement, connection);
        }

        async Task<object[]> AskAsync(string sql, params byte[][] values)
        {
            var asked = ExecuteAsync(connection, sql, values);
            statement = asked;
            return (await asked.WaitAsync(cancel).ConfigureAwait(false)).Row;
        }
    }
}
