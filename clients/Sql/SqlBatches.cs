using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Clients.Sql;

/// <summary>Puts or deletes a batch of records with one statement.</summary>
internal static class SqlBatches
{
    public static async Task<ClientAnswer> WriteAsync(
        SqlDialect dialect, SqlSession session, StoreCall call, CancellationToken cancel)
    {
        var records = call.Batch!;
        call.IsWritten = true;
        if (call.Kind == RequestKind.Delete)
        {
            var marks = string.Join(", ", Enumerable.Repeat('?', records.Count));
            object[] keys = [.. records.Select(record => record.Key.ToArray())];
            await session.RunAsync($"DELETE FROM testbed_kv {dialect.WhereWritable} k IN ({marks})", keys, cancel);
        }
        else if (!await session.AwaitAsync(dialect.TryCopyAsync(session, records), cancel))
        {
            var moreRows = string.Concat(Enumerable.Repeat(", (?, ?)", records.Count - 1));
            object[] values = [.. records.SelectMany(record => new object[] { record.Key, record.Value })];
            await session.RunAsync(dialect.PutMany(moreRows), values, cancel);
        }

        return new ClientAnswer(Outcome.Ok);
    }
}
