using Npgsql;
using NpgsqlTypes;
using Testbed.Operations;

namespace Testbed.Clients.Postgres;

/// <summary>Inserts records with <c>COPY</c>, which is atomic and works through a pooler.</summary>
internal static class PostgresCopy
{
    /// <summary>Returns false, and inserts nothing, if a key exists or the server has no binary COPY.</summary>
    public static async Task<bool> TryInsertAsync(NpgsqlConnection connection, IReadOnlyList<KvEntry> records)
    {
        try
        {
            await using var copy = await connection
                .BeginBinaryImportAsync("COPY testbed_kv (k, v) FROM STDIN (FORMAT binary)");
            foreach (var record in records)
            {
                await copy.StartRowAsync();
                await copy.WriteAsync(record.Key, NpgsqlDbType.Bytea);
                await copy.WriteAsync(record.Value, NpgsqlDbType.Bytea);
            }

            await copy.CompleteAsync();
            return true;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.FeatureNotSupported)
        {
            return false;
        }
    }
}
