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
                .BeginBinaryImportAsync("COPY testbed_kv (k, v) FROM STDIN (FORMAT binary)").ConfigureAwait(false);
            foreach (var record in records)
            {
                await copy.StartRowAsync().ConfigureAwait(false);
                await copy.WriteAsync(record.Key, NpgsqlDbType.Bytea).ConfigureAwait(false);
                await copy.WriteAsync(record.Value, NpgsqlDbType.Bytea).ConfigureAwait(false);
            }

            await copy.CompleteAsync().ConfigureAwait(false);
            return true;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.FeatureNotSupported)
        {
            return false;
        }
    }
}
