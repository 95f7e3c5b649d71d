using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Testbed.Clients.Connections;
using Testbed.Clients.Etcd;
using Testbed.Transport;

namespace Testbed.Tests.Unit.Clients;

/// <summary>The corners of HTTP/2 that real servers seldom show.</summary>
public sealed class GrpcConnectionTests : IDisposable
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, GoAway = 7, WindowUpdate = 8;
    private const byte Continuation = 9, EndStream = 1, EndHeaders = 4, Padded = 8;

    /// <summary>grpc-status: 0, which enters the table; and the same from there.</summary>
    private static readonly byte[] NewOk = [64, 11, .. "grpc-status"u8, 1, (byte)'0'], KnownOk = [128 + 62];

    private readonly ScriptedPeer _server = new();
    private readonly GrpcConnection _connection = new("here", usesTls: false, TimeProvider.System);

    public void Dispose()
    {
        _connection.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task Answers_find_their_calls_in_any_order_and_byte_by_byte_also_after_a_call_was_given_up()
    {
        await OpenAsync();
        var (late, second, third) = (Send(millis: 20), Send(), Send());
        Assert.Equal(Delivery.Late, await EndOf(late));
        Assert.Equal(1, (await NextAsync(Reset)).Stream);
        byte[] answers =
        [
            .. Frame(Data, 0, 1, Token("late")), .. Frame(Headers, EndStream, 1, NewOk[..5]),
            .. Frame(Continuation, EndHeaders, 1, NewOk[5..]), .. Frame(Data, 0, 3, Token("second")[..7]),
            .. Frame(Data, Padded, 5, [2, .. Token("third"), 0, 0]),
            .. Frame(Headers, EndStream | EndHeaders, 5, KnownOk),
            .. Frame(Data, 0, 3, Token("second")[7..]), .. Frame(Headers, EndStream | EndHeaders, 3, KnownOk),
        ];
        foreach (var each in answers)
        {
            await _server.WriteAsync([each]);
        }

        Assert.Equal(("second", "third"), (await TokenOf(second), await TokenOf(third)));
    }

    [Fact]
    public async Task Only_what_the_server_says_it_has_not_taken_counts_as_refused()
    {
        await OpenAsync();
        GrpcCall[] calls = [Send(), Send(), Send(), Send()];
        await _server.WriteAsync([.. Frame(Reset, 0, 1, [0, 0, 0, 7]), .. Frame(Reset, 0, 3, [0, 0, 0, 2])]);
        await _server.WriteAsync(Frame(GoAway, 0, 0, [0, 0, 0, 5, 0, 0, 0, 0]));
        Assert.Equal((Delivery.Refused, Delivery.Refused), (await EndOf(calls[3]), await EndOf(Send())));
        Assert.False(_connection.TakesCalls || calls[2].Task.IsCompleted);
        _server.HangUp();
        var ends = await Task.WhenAll(calls[..3].Select(EndOf));
        Assert.Equal([Delivery.Refused, Delivery.Broken, Delivery.Broken], ends);
    }

    [Fact]
    public async Task A_call_waits_for_its_window_and_for_a_free_stream()
    {
        // One stream at a time, with a window of ten bytes.
        await OpenAsync(0, 3, 0, 0, 0, 1, 0, 4, 0, 0, 0, 10);
        var (first, _) = (Send(name: "0123456789"), Send());
        Assert.Equal((0, 1, 10), await NextAsync(Data));
        await _server.WriteAsync(Frame(WindowUpdate, 0, 1, [0, 0, 0, 100]));
        Assert.Equal((EndStream, 1, 7), await NextAsync(Data));
        await _server.WriteAsync(Frame(Ping, 0, 0, new byte[8]));
        Assert.Equal((1, 0, 8), await NextAsync(Ping, skips: false));
        await _server.WriteAsync([.. Frame(Data, 0, 1, Token("a")), .. Frame(Headers, EndStream | EndHeaders, 1, NewOk)]);
        Assert.Equal(("a", 3), (await TokenOf(first), (await NextAsync(Data)).Stream));
    }

    [Theory]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public async Task An_answer_without_its_end_or_its_status_proves_nothing(int bytes, bool hasStatus)
    {
        await OpenAsync();
        var call = Send();
        await _server.WriteAsync(
            [.. Frame(Data, 0, 1, Token("a")[..bytes]), .. Frame(Headers, EndStream | EndHeaders, 1, hasStatus ? NewOk : [])]);
        Assert.Equal((null, EtcdFault.Of(Delivery.Broken)), call.Read(await EndOf(call), AuthenticateResponse.Parser));
    }

    [Fact]
    public void The_responses_of_the_standards_appendix_are_read()
    {
        // RFC 7541, C.6. Names of the static table other than the status are left empty.
        var decoder = new HeaderBlocks();
        List<string> Values(string hex)
        {
            List<string> values = [];
            for (ReadOnlySpan<byte> block = Convert.FromHexString(hex); !block.IsEmpty;)
            {
                values.Add(decoder.Read(ref block).Value);
            }

            return values;
        }

        string[] common = ["private", "Mon, 21 Oct 2013 20:13:21 GMT", "https://www.example.com"];
        Assert.Equal(["302", .. common], Values(
            "488264025885aec3771a4b6196d07abe941054d444a8200595040b8166e082a62d1bff6e919d29ad171863c78f0b97c8e9ae82ae43d3"));
        Assert.Equal(["307", .. common], Values("4883640effc1c0bf"));
    }

    [Theory]
    [InlineData(126)]
    [InlineData(127)]
    [InlineData(255)]
    [InlineData(3000)]
    public void A_token_of_any_length_is_written_as_it_is_read(int length)
    {
        var written = new ArrayBufferWriter<byte>();
        HeaderBlocks.Write(written, "token", new string('x', length));
        var block = written.WrittenSpan;
        Assert.Equal(("token", new string('x', length)), new HeaderBlocks().Read(ref block));
        Assert.Equal(0, block.Length);
    }

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];

    private static byte[] Token(string text) =>
        [0, 0, 0, 0, (byte)(text.Length + 2), .. new AuthenticateResponse { Token = text }.ToByteArray()];

    private async Task OpenAsync(params byte[] settings)
    {
        _ = _connection.RunAsync(_server.Address, null, new ByteCounters(), CancellationToken.None);
        await _server.ExpectAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        await NextAsync(Settings);
        await _server.WriteAsync(Frame(Settings, 0, 0, settings));
        Assert.Equal((1, 0, 0), await NextAsync(Settings));
    }

    private async Task<(int Flags, int Stream, int Length)> NextAsync(byte type, bool skips = true)
    {
        while (true)
        {
            var head = await _server.ReadAsync(9);
            var payload = await _server.ReadAsync(BinaryPrimitives.ReadInt32BigEndian(head) >> 8);
            if (head[3] == type)
            {
                return (head[4], head[8], payload.Length);
            }

            Assert.True(skips, $"a frame of type {head[3]} came first");
        }
    }

    private GrpcCall Send(long millis = 60_000, string name = "")
    {
        var call = new GrpcCall("/a/b", new AuthenticateRequest { Name = name }, null, TimeProvider.System.After(millis));
        _connection.Send(call);
        return call;
    }

    private Task<Delivery> EndOf(GrpcCall call) => call.Task.WaitAsync(_server.Timeout);

    private async Task<string?> TokenOf(GrpcCall call) =>
        (call.Read(await EndOf(call), AuthenticateResponse.Parser).Answer as AuthenticateResponse)?.Token;
}
