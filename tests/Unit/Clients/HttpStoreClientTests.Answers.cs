using System.IO.Compression;
using System.Text;
using Testbed.Client;
using Testbed.Clients.Http;
using Testbed.Operations;
using Testbed.Workloads;
using static Testbed.Tests.Unit.Clients.HttpStandIn;

namespace Testbed.Tests.Unit.Clients;

/// <summary>Answers that are compressed, cut off, too long or late.</summary>
public sealed partial class HttpStoreClientTests
{
    private static readonly string TooLong = new('x', 300_000);

    [Theory]
    [InlineData("gzip", "gzip")]
    [InlineData("br", "br")]
    [InlineData("ISO-8859-1")]
    [InlineData("deflate", "zlib")]
    [InlineData("deflate", "bare")]
    [InlineData("GZIP, br", "gzip", "br")]
    public async Task A_compressed_value_is_decoded(string header, params string[] formats)
    {
        using var server = new HttpStandIn(_ => Answer(200, formats.Aggregate("aGk", Compress), "Content-Encoding: " + header));
        await using var client = Connect(Plain + "'headers': { 'Accept-Encoding': '*' }", [server.Address]);

        Assert.Equal("hi"u8.ToArray(), (await client.GetAsync(Key, Patience)).Value.ToArray());
        Assert.DoesNotContain("identity", Assert.Single(server.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_answer_that_cannot_be_read_fails_the_client_and_accuses_nobody()
    {
        string[] answers =
        [
            Answer(200, "?", "Content-Encoding: zstd"),
            Answer(200, Compress(TooLong, "gzip"), "Content-Encoding: gzip"),
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nFFFFFFF\r\n" + TooLong,
        ];
        foreach (var answer in answers)
        {
            using var server = new HttpStandIn(_ => answer);
            await using var client = Connect(Plain, [server.Address]);

            Assert.Equal(Outcome.Failed, (await client.GetAsync(Key, Patience)).Outcome);
            Assert.Single(server.Requests);
            Assert.NotNull(client.Fault);
            Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, Key, Patience)).Outcome);
        }
    }

    [Theory]
    [InlineData(ByteEncoding.Raw)]
    [InlineData(ByteEncoding.Base64)]
    [InlineData(ByteEncoding.Base64url)]
    [InlineData(ByteEncoding.Hex)]
    public async Task A_value_without_a_length_that_is_cut_off_anywhere_is_a_failed_read(ByteEncoding encoding)
    {
        var whole = Record(encoding);
        string? next = null;
        using var server = new HttpStandIn(_ => Unframed(Interlocked.Exchange(ref next, null) ?? whole));
        await using var client = Connect(Plain + $"'value_encoding': '{encoding}'", [server.Address]);

        Assert.Equal(Outcome.Ok, (await client.GetAsync(Key, Patience)).Outcome);
        Assert.Single(server.Requests);
        for (var length = 0; length < whole.Length; length++)
        {
            next = whole[..length];
            Assert.Equal(Outcome.Failed, (await client.GetAsync(Key, Patience)).Outcome);
        }
    }

    [Theory]
    [InlineData(0, Outcome.Ok)]
    [InlineData(1, Outcome.Failed)]
    public async Task A_value_shorter_than_its_declared_length_is_a_failed_read(int missing, Outcome expected)
    {
        var answer = Unframed("value").Replace(
            "\r\n\r\n", $"\r\nContent-Length: {5 + missing}\r\n\r\n", StringComparison.Ordinal);
        using var server = new HttpStandIn(_ => answer);
        await using var client = Connect(Plain + "'value_encoding': 'raw'", [server.Address]);

        var read = await client.GetAsync(Key, TimeSpan.FromSeconds(missing == 0 ? 30 : 1));

        Assert.Equal(expected, read.Outcome);
        Assert.Equal(missing == 0 ? "value"u8.ToArray() : [], read.Value.ToArray());
    }

    [Fact]
    public async Task A_corrupt_value_that_no_cut_explains_reaches_the_check()
    {
        var whole = Record(ByteEncoding.Raw);
        (string Answer, int Times)[] cases =
        [
            (Answer(200, whole[..^1]), 1), (Answer(200, TooLong), 1), (Unframed("garbage"), 1),
            (Unframed(whole[..^2] + "??"), 1), (Unframed(whole[..^1]), 3),
        ];
        foreach (var (answer, times) in cases)
        {
            using var server = new HttpStandIn(_ => answer);
            await using var client = Connect(Plain + "'value_encoding': 'raw'", [server.Address]);

            var read = await client.GetAsync(Key, Patience);

            Assert.Equal(Outcome.Ok, read.Outcome);
            Assert.Equal(RecordCheck.Corrupt, RecordValue.Check(read.Value.Span, keyHash: 1, out _));
            Assert.Equal(times, server.Requests.Count);
        }
    }

    [Theory]
    [InlineData("", Outcome.Unknown)]
    [InlineData("""{"err""", Outcome.Unknown)]
    [InlineData("{}", Outcome.Ok)]
    public async Task A_write_is_unknown_if_the_body_that_decides_it_may_be_cut_off(string body, Outcome outcome)
    {
        using var server = new HttpStandIn(_ => Unframed(body));
        await using var client = Connect(Plain + "'no_effect': { 'status': 200, 'matches': 'error' }", [server.Address]);

        Assert.Equal(outcome, (await client.PutAsync(Key, Key, Patience)).Outcome);
        Assert.Single(server.Requests);
    }

    [Fact]
    public async Task A_read_that_is_given_up_keeps_the_reason_that_the_store_gave()
    {
        var repeated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var refusing = new HttpStandIn(_ => Answer(403, "no access"));
        using var silent = SilentServer(repeated);
        var client = Connect(Plain, [refusing.Address, silent.Address]);

        var read = client.GetAsync(Key, Patience);
        await repeated.Task.WaitAsync(Patience, TestContext.Current.CancellationToken);
        await client.DisposeAsync();

        Assert.Equal("status 403: no access", (await read).Reason);
    }

    [Fact]
    public async Task Dropped_requests_do_not_keep_later_ones_from_a_node_with_default_settings()
    {
        const int poolSize = 64;
        var full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var dropped = 0;
        using var server = new HttpStandIn(request =>
        {
            if (!IsRead(request) && Interlocked.Increment(ref dropped) == poolSize)
            {
                full.SetResult();
            }

            return IsRead(request) ? Answer(404) : "";
        });
        await using var client = Connect(Plain, [server.Address]);
        await client.GetAsync(Key, Patience);
        var writes = Enumerable.Range(0, poolSize).Select(_ => client.PutAsync(Key, Key, 2 * Patience)).ToList();
        await full.Task.WaitAsync(Patience, TestContext.Current.CancellationToken);

        // A read that comes early in the silence waits for a connection, so repeat it with growing timeouts.
        var outcome = Outcome.Failed;
        for (var timeout = Patience / 1024; outcome == Outcome.Failed && timeout < Patience; timeout *= 2)
        {
            outcome = (await client.GetAsync(Key, timeout)).Outcome;
        }

        Assert.Equal(Outcome.NotFound, outcome);
        Assert.DoesNotContain(writes, write => write.IsCompleted);
    }

    [Theory]
    [InlineData("""{"data":{"a.b":"aGk"}}""", Outcome.Ok)]
    [InlineData("""{"data":{"a":{"b":"aGk"}}}""", Outcome.NotFound)]
    [InlineData("no a.b", Outcome.NotFound)]
    [InlineData("no axb", Outcome.Failed)]
    public async Task The_key_may_stand_in_the_paths_and_patterns_of_answers(string body, Outcome outcome)
    {
        using var server = new HttpStandIn(_ => Answer(200, body));
        await using var client = Connect(
            "'write': 'PUT /{key}', 'read': { 'request': 'GET /{key}', 'value': 'data.{key}', 'absent': "
            + "[{ 'status': 200, 'lacks': 'data.{key}' }, { 'status': 200, 'matches': 'no {key}' }] }", [server.Address]);

        Assert.Equal(outcome, (await client.GetAsync("a.b"u8.ToArray(), Patience)).Outcome);
    }

    private static HttpStandIn SilentServer(TaskCompletionSource asked) => new(_ =>
    {
        asked.TrySetResult();
        return "";
    });

    private static string Record(ByteEncoding encoding)
    {
        var value = new byte[40];
        RecordValue.Fill(value, identity: 1, keyHash: 1);
        return Encoding.Latin1.GetString(encoding.Encode(value));
    }

    private static string Compress(string text, string format)
    {
        using var bytes = new MemoryStream();
        using (Stream encoder = format switch
        {
            "gzip" => new GZipStream(bytes, CompressionMode.Compress),
            "br" => new BrotliStream(bytes, CompressionMode.Compress),
            "zlib" => new ZLibStream(bytes, CompressionMode.Compress),
            _ => new DeflateStream(bytes, CompressionMode.Compress),
        })
        {
            encoder.Write(Encoding.Latin1.GetBytes(text));
        }

        return Encoding.Latin1.GetString(bytes.ToArray());
    }
}
