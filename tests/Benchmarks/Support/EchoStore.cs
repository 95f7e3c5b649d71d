using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Testbed.Clients.Etcd;

namespace Testbed.Benchmarks.Support;

/// <summary>
/// A store in a process of its own that answers at once and keeps nothing: every write is done, every read
/// finds the same value. What an operation costs against it is the client's.
/// </summary>
internal static class EchoStore
{
    /// <summary>The command that starts one; its arguments are the kind of client and an address.</summary>
    public const string CliCommand = "echo";

    public const int ValueBytes = 1024;

    private static readonly byte[] Found = Framed(new RangeResponse
    {
        Kvs = { new KeyValue { Value = ByteString.CopyFrom(BenchmarkData.Bytes(ValueBytes)) } },
    });

    private static readonly byte[] Done = Framed(new PutResponse());

    /// <summary>Serves until it is killed, or its standard input ends.</summary>
    public static async Task<int> RunAsync(string kind, string address)
    {
        if (kind == "exec")
        {
            AnswerLines(Console.OpenStandardInput(), Console.OpenStandardOutput());
            return 0;
        }

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            // As many calls at once as etcd takes.
            kestrel.Limits.Http2.MaxStreamsPerConnection = int.MaxValue;
            kestrel.Listen(IPEndPoint.Parse(address), listen => listen.Protocols = HttpProtocols.Http2);
        });
        var server = builder.Build();
        await using var owned = server;
        server.Run(AnswerCallAsync);
        await server.RunAsync();
        return 0;
    }

    private static async Task AnswerCallAsync(HttpContext context)
    {
        var body = context.Request.BodyReader;
        while (true)
        {
            var read = await body.ReadAsync();
            body.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                break;
            }
        }

        context.Response.ContentType = "application/grpc";
        var isRead = context.Request.Path.Value!.EndsWith("/Range", StringComparison.Ordinal);
        await context.Response.Body.WriteAsync(isRead ? Found : Done);
        context.Response.AppendTrailer("grpc-status", "0");
    }

    private static byte[] Framed(IMessage message)
    {
        var framed = new byte[5 + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), framed.Length - 5);
        message.WriteTo(framed.AsSpan(5));
        return framed;
    }

    /// <summary>Answers each line of JSON; looks only for the number and for what is asked.</summary>
    private static void AnswerLines(Stream input, Stream output)
    {
        var value = "\",\"value\":\"base64:" + Convert.ToBase64String(BenchmarkData.Bytes(ValueBytes));
        var answers = new ArrayBufferWriter<byte>();
        var buffer = new byte[1024 * 1024];
        var length = 0;
        while (input.Read(buffer, length, buffer.Length - length) is > 0 and var count)
        {
            length += count;
            var rest = buffer.AsSpan(0, length);
            while (rest.IndexOf((byte)'\n') is >= 0 and var end)
            {
                var line = rest[..end];
                rest = rest[(end + 1)..];
                var number = line[(line.IndexOf("\"msg_id\":"u8) + 9)..];
                var type = line[(line.IndexOf("\"type\":\""u8) + 8)..];
                type = type[..type.IndexOf((byte)'"')];
                answers.Write("{\"body\":{\"in_reply_to\":"u8);
                answers.Write(number[..number.IndexOfAnyExceptInRange((byte)'0', (byte)'9')]);
                answers.Write(",\"type\":\""u8);
                answers.Write(type);
                answers.Write("_ok"u8);
                if (type.SequenceEqual("read"u8))
                {
                    Encoding.ASCII.GetBytes(value, answers);
                }

                answers.Write("\"}}\n"u8);
            }

            rest.CopyTo(buffer);
            length = rest.Length;
            output.Write(answers.WrittenSpan);
            output.Flush();
            answers.ResetWrittenCount();
        }
    }
}
