using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using MongoDB.Bson;
using MongoDB.Driver;
using MySqlConnector;
using Npgsql;
using Testbed.Benchmarks.Support;
using static System.FormattableString;

namespace Testbed.Benchmarks.Peers;

/// <summary>One client's way to a server. A get returns the length of the value.</summary>
internal sealed record BareSession(Func<int, Task<int>> GetAsync, Func<int, byte[], Task> PutAsync, IDisposable? Owned);

/// <summary>Uses each store's usual driver for .NET as plainly as an application can.</summary>
internal static class BareDrivers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static Peer Of(string store, PeerServer server) => store switch
    {
        "postgres" => Bare("Npgsql", () => PostgresAsync(server)),
        "mariadb" => Bare("MySqlConnector", () => MySqlAsync(server)),
        "redis" => Bare("a socket", () => RedisAsync(server)),
        "mongodb" => Shared("MongoDB.Driver", () => new MongoClient(server.MongoUrl + "&maxPoolSize=256"), MongoOf),
        "etcd" => Shared("Grpc.Net.Client", () => new EtcdCalls(server.Address), EtcdOf),
        _ => Shared("HttpClient", () => new HttpClient { BaseAddress = new Uri("http://" + server.Address) }, HttpOf),
    };

    /// <summary>Creates the table and the rows that pgbench uses too.</summary>
    public static async Task FillPostgresAsync(PeerServer server, PeerCell cell)
    {
        var session = await PostgresAsync(server);
        using var owned = session.Owned;
        var value = new byte[cell.ValueBytes];
        Random.Shared.NextBytes(value);
        for (var key = 0; key < cell.Records; key++)
        {
            await session.PutAsync(key, value);
        }
    }

    public static NpgsqlConnection PostgresOf(PeerServer server) =>
        new(Invariant($"Host=127.0.0.1;Port={server.Port};Username=postgres;Password={server.Password};Pooling=false"));

    private static Peer Bare(string name, Func<Task<BareSession>> open) =>
        new(name, _ => true, cell => new BareLoop(cell).MeasureAsync(open));

    /// <summary>Returns the peer for a driver whose one client serves all callers.</summary>
    private static Peer Shared<T>(string name, Func<T> create, Func<T, BareSession> sessionOf)
        where T : IDisposable => new(name, _ => true, async cell =>
        {
            using var client = create();
            return await new BareLoop(cell).MeasureAsync(() => Task.FromResult(sessionOf(client)));
        });

    private static Task<BareSession> PostgresAsync(PeerServer server) => SqlAsync(
        PostgresOf(server), "k varchar(16) PRIMARY KEY, v bytea", "k = $1",
        "($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v");

    private static Task<BareSession> MySqlAsync(PeerServer server) => SqlAsync(
        new MySqlConnection(
            Invariant($"Server=127.0.0.1;Port={server.Port};User=root;Password={server.Password};Database=test;Pooling=false;SslMode=None")),
        "k varbinary(16) PRIMARY KEY, v longblob", "k = ?", "(?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)");

    private static async Task<BareSession> SqlAsync(DbConnection connection, string columns, string where, string row)
    {
        await connection.OpenAsync();
        await Command($"CREATE TABLE IF NOT EXISTS bare_kv ({columns})").ExecuteNonQueryAsync();
        var get = Command($"SELECT v FROM bare_kv WHERE {where}", "");
        var put = Command($"INSERT INTO bare_kv VALUES {row}", "", Array.Empty<byte>());
        await get.PrepareAsync();
        await put.PrepareAsync();
        return new BareSession(
            async key =>
            {
                get.Parameters[0].Value = Name(key);
                return ((byte[])(await get.ExecuteScalarAsync())!).Length;
            },
            (key, value) =>
            {
                put.Parameters[0].Value = Name(key);
                put.Parameters[1].Value = value;
                return put.ExecuteNonQueryAsync();
            },
            connection);

        DbCommand Command(string sql, params object[] values)
        {
            var command = connection.CreateCommand();
            command.CommandText = sql;
            foreach (var value in values)
            {
                var parameter = command.CreateParameter();
                parameter.Value = value;
                command.Parameters.Add(parameter);
            }

            return command;
        }
    }

    /// <summary>Knows the length of each response, since all values have the size of the last one written.</summary>
    private static async Task<BareSession> RedisAsync(PeerServer server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPEndPoint.Parse(server.Address));
        var stream = new NetworkStream(socket, ownsSocket: true);
        var valueBytes = 0;
        byte[] reply = [];
        return new BareSession(
            async key =>
            {
                await stream.WriteAsync(Encoding.ASCII.GetBytes(Invariant($"GET {key}\r\n")));
                await stream.ReadExactlyAsync(reply);
                return reply[0] == '$' ? valueBytes : -1;
            },
            async (key, value) =>
            {
                var length = Invariant($"${value.Length}\r\n");
                valueBytes = value.Length;
                Array.Resize(ref reply, length.Length + valueBytes + 2);
                var head = Invariant($"*3\r\n$3\r\nSET\r\n${Name(key).Length}\r\n{key}\r\n{length}");
                await stream.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. value, .. "\r\n"u8]);
                await stream.ReadExactlyAsync(reply.AsMemory(0, "+OK\r\n".Length));
            },
            stream);
    }

    private static BareSession MongoOf(MongoClient client)
    {
        var records = client.GetDatabase("test").GetCollection<BsonDocument>("bare_kv");
        return new BareSession(
            async key => (await records.Find(IdOf(key)).FirstAsync())["v"].AsByteArray.Length,
            (key, value) => records.ReplaceOneAsync(
                IdOf(key), new BsonDocument("v", value), new ReplaceOptions { IsUpsert = true }),
            Owned: null);

        static BsonDocument IdOf(int key) => new("_id", Name(key));
    }

    private static BareSession EtcdOf(EtcdCalls calls) => new(
        key => calls.GetAsync(ByteString.CopyFromUtf8(Name(key)), Timeout, CancellationToken.None),
        (key, value) => calls.PutAsync(
            ByteString.CopyFromUtf8(Name(key)), UnsafeByteOperations.UnsafeWrap(value), Timeout,
            CancellationToken.None),
        Owned: null);

    private static BareSession HttpOf(HttpClient client) => new(
        async key => (await client.GetByteArrayAsync(Name(key))).Length,
        async (key, value) =>
        {
            using var response = await client.PutAsync(Name(key), new ByteArrayContent(value));
            response.EnsureSuccessStatusCode();
        },
        Owned: null);

    private static string Name(int key) => Invariant($"{key}");
}
