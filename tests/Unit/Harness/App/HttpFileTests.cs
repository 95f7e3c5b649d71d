using System.Text;
using System.Text.RegularExpressions;
using CsCheck;
using Testbed.Harness;
using Testbed.Harness.Load.App;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores.Redaction;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.App;

public sealed class HttpFileTests
{
    private const string Id = "01234567-89ab-cdef-0123-456789abcdef";

    private const string Orders = """
        @host = http://app:8080
        @id={{$guid}}

        ### Write
        // A comment
        POST {{host}}/orders
            ?shop=1
            &at={{$timestamp}} HTTP/1.1
        Content-Type: application/json
        # Another
        Authorization: Bearer {{$processEnv TOKEN}}

        {
          "id": "{{id}}", "item": "thé"
        }

        <> 2024-01-01T000000.200.json

        ###
        {{host}}/orders/{{ id }}

        ###
        """;

    private static readonly AppValues Values = new(Guid.Parse(Id), DateTimeOffset.FromUnixTimeSeconds(99), "a b");

    [Fact]
    public void A_file_gives_a_write_and_a_read_with_the_same_fresh_id()
    {
        var script = Parse(Orders);

        Assert.Equal(
            "POST http://app:8080/orders?shop=1&at=99|Authorization: Bearer s3cret|Content-Type: application/json|"
            + $"{{\n  \"id\": \"{Id}\", \"item\": \"thé\"\n}}", Sent(script.Probe));
        Assert.Equal($"GET http://app:8080/orders/{Id}|", Sent(script.ReadBack!));
        Assert.Equal("GET http://app:8080/orders/ID", script.Describe(script.ReadBack!));
    }

    [Theory]
    [InlineData("http://a/x", "GET http://a/x|")]
    [InlineData("post a:81/x HTTP/2", "POST http://a:81/x|")]
    [InlineData("PUT /x\nHost: a:81\nContent-Length: 9\n\nb", "PUT http://a:81/x|Host: a:81|b")]
    [InlineData("GET http://a/{{$uuid}}/{{$random.uuid}}", $"GET http://a/{Id}/{Id}|")]
    [InlineData("GET http://a/{{$env.TOKEN}}/{{TOKEN}}", "GET http://a/s3cret/s3cret|")]
    [InlineData("GET http://a/{{$randomInt 5 6}}/{{$random.integer(7, 8)}}", "GET http://a/5/7|")]
    [InlineData("GET http://a\nX: one\n  two", "GET http://a/|X: one two|")]
    [InlineData("GET http://a\nAuthorization: Basic me pw", "GET http://a/|Authorization: Basic bWU6cHc=|")]
    [InlineData("GET http://me:p%77@a", "GET http://me:pw@a/|Authorization: Basic bWU6cHc=|")]
    [InlineData("POST http://a\n\n< ./order.json", $"POST http://a/|{{\"id\": \"{Id}\"}}")]
    [InlineData("POST http://a\nContent-Type: application/x-www-form-urlencoded\n\na = 1 &\nb = 2",
        "POST http://a/|Content-Type: application/x-www-form-urlencoded|a=1&b=2")]
    public void Each_form_of_the_editors_is_understood(string text, string sent) =>
        Assert.Equal(sent, Sent(Parse(text).Probe));

    [Theory]
    [InlineData("# @name add\nPOST http://a\n###\nGET http://a/{{add.response.body.$.order.id}}", "body.order.id")]
    [InlineData("// @name = add\nPOST http://a\n###\nGET http://a/{{add.response.headers.X-Id}}", "headers.X-Id")]
    [InlineData("POST http://a\n\n> {%\n  client.global.set(\"id\", response.body.id);\n%}\n###\nGET http://a/{{id}}", "body.id")]
    [InlineData("POST http://a\n> {% client.global.set('id', response.headers.valueOf('X-Id')) %}\n###\nGET http://a/{{id}}", "headers.X-Id")]
    public void The_read_may_use_an_id_that_the_application_chose(string text, string path)
    {
        var script = Parse(text);

        Assert.Equal((path, "GET http://a/a%20b|"), (script.ReturnedPath, Sent(script.ReadBack!)));
    }

    [Theory]
    [InlineData("# nothing", "f has no request")]
    [InlineData("\nhello world", "f:2: expected a request")]
    [InlineData("GRAPHQL http://a", "f:1: the method GRAPHQL is not supported")]
    [InlineData("GET ftp://a", "f:1: expected a URL")]
    [InlineData("GET /x", "f:1: expected a URL")]
    [InlineData("GET http://a HTTP/3", "f:1: this version")]
    [InlineData("POST http://a\n{\"a\": 1}", "f:2: expected a header")]
    [InlineData("POST http://a\n\nAccept: a", "f:3: this header would be sent as the body")]
    [InlineData("POST http://a\n\nGET http://a", "f:3: put a line with ###")]
    [InlineData("POST http://a\n\n{{$dotenv A}}", "f:3: $dotenv is not supported")]
    [InlineData("POST http://a\nX: {{$processEnv NONE}}", "f:2: the environment variable NONE is not set")]
    [InlineData("POST http://a\nX: {{host}", "f:2: a variable begins with {{")]
    [InlineData("POST {{host}}", "f:1: host is not defined")]
    [InlineData("@a = {{a}}{{a}}\nPOST http://a/{{a}}", "f:1: a variable refers to itself")]
    [InlineData("< {% x %}\nPOST http://a", "f:1: scripts before a request")]
    [InlineData("POST http://a\n\n> {% client.test() %}", "f:3: a response handler may only")]
    [InlineData("POST http://a\n\n--x\n< a.png", "f:4: a file must be the whole body")]
    [InlineData("POST http://a\n###\nGET http://a", "f:3: the second request must read an id")]
    [InlineData("POST http://a\n###\nGET http://a/{{$guid}}", "f:1: the second request reads an id that")]
    [InlineData("POST http://a/{{$guid}}\n###\nDELETE http://a/{{$guid}}", "f:3: the second request must read the first")]
    [InlineData("GET http://a\n###\nGET http://a\n###\nGET http://a", "f:5: a third request")]
    public void A_malformed_file_gets_a_line_that_names_the_place(string text, string error) =>
        Assert.StartsWith(error, Assert.Throws<UsageException>(() => Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void No_damage_to_a_file_causes_a_crash_or_a_message_with_its_token()
    {
        string[] pieces = ["", "\n", "\n\n", "{{", "}}", "###", ":", " ", "@", "/", "> {%", "< ", "\0", "\u001b", "%", "["];
        var text = Orders.Replace("{{$processEnv TOKEN}}", "s3cret", StringComparison.Ordinal);
        var anyPiece = Gen.Int[0, pieces.Length - 1].Select(i => pieces[i]);
        Gen.Select(Gen.Int[0, text.Length], Gen.Int[0, 9], anyPiece).Array[1, 3].Sample(edits =>
        {
            var damaged = edits.Aggregate(text, (all, edit) => all[..Math.Min(all.Length, edit.Item1)] + edit.Item3
                + all[Math.Min(all.Length, edit.Item1 + edit.Item2)..]);
            if (Record.Exception(() => { Sent(Parse(damaged).Probe); }) is { } error)
            {
                Assert.Matches(@"^f(:\d+:)? \P{Cc}+$", Assert.IsType<UsageException>(error).Message);
                Assert.DoesNotContain("s3cret", error.Message, StringComparison.Ordinal);
            }
        }, iter: 1000);
    }

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\n")]
    [InlineData("latin1", "\r")]
    public void Encodings_and_line_ends_do_not_change_the_requests(string encoding, string lineEnd)
    {
        using var directory = new ScratchDirectory();
        var text = Orders.Replace("{{$processEnv TOKEN}}", "s3cret", StringComparison.Ordinal);
        File.WriteAllText(directory.In("a.http"), text.ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));

        var script = AppPlan.Read(new RunRequest(RunSpec.Empty.With(Flags.App, directory.In("a.http")), RunContext.None));

        Assert.Equal(Sent(Parse(Orders).Probe), Sent(script!.Probe));
    }

    [Theory]
    [InlineData("POST http://app:8080/orders?shop=1&to=a@b.c", null)]
    [InlineData("PUT http://a/01234567-89ab-cdef-0123-456789abcdef?token={{$processEnv T}}", null)]
    [InlineData("http://me:{{$processEnv T}}@a/", null)]
    [InlineData("/files/key=0123456789abcdef0123.http", null)]
    [InlineData("POST http://me:p@ss@a:80/x?key=k&n=1", "POST http://me:#@a:80/x?key=#_2&n=1")]
    [InlineData("https://tok@a/x?sig=a%2F&access_token=b", "https://#@a/x?sig=#_2&access_token=#_3")]
    [InlineData("POST me:pw@a/hooks/T0a1b2c3d4e5f6g7h8?t=eyJhbGciOiJIUzI1NiJ9.e30.x-y", "POST me:#@a/hooks/#_2?t=#_3")]
    public void The_secrets_of_a_saved_request_become_variables(string given, string? saved)
    {
        var hidden = Passwords.Hide(given, "--app");

        Assert.Equal(saved ?? given, Regex.Replace(hidden, @"\{\{\$env\.TESTBED_APP_SECRET(\w*)\}\}", "#$1"));
        Assert.Equal(hidden, Passwords.Hide(hidden, "--app"));
    }

    internal static AppScript Parse(string text) => new(
        "f", HttpFile.Lines("f", text), name => name == "TOKEN" ? "s3cret" : null, _ => "{\"id\": \"{{$guid}}\"}\n");

    private static string Sent(AppRequest request)
    {
        using var message = request.ToMessage(Values);
        if (message is null)
        {
            return "";
        }

        var headers = message.Headers.NonValidated.Concat(message.Content?.Headers.NonValidated.AsEnumerable() ?? []);
        var start = $"{message.Method} {message.RequestUri!.AbsoluteUri}|" + string.Concat(headers.Select(each => $"{each.Key}: {each.Value}|"));
        using var body = new StreamReader(message.Content?.ReadAsStream() ?? Stream.Null);
        return start + body.ReadToEnd();
    }
}
