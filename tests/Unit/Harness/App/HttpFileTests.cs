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

    private const string Many = """
        # @name login
        POST http://a/token
        ###
        @token = {{login.response.body.token}}
        GET http://a/orders
        ### Query
        GRAPHQL http://a

        query { orders }
        ### Create an order
        # @name add
        POST http://a/orders
        Authorization: Bearer {{token}}
        ###
        # @name get
        GET http://a/orders/{{add.response.body.$.id}}
        Authorization: Bearer {{token}}

        ###

        POST http://a/session

        { "password": "secret" }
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
    [InlineData("POST http://a\n\n< ./order.json", $"POST http://a/|{{\"id\": \"{Id}\"}}\n")]
    [InlineData("POST http://a\nContent-Type: application/x-www-form-urlencoded\n\na = 1 &\nb = 2",
        "POST http://a/|Content-Type: application/x-www-form-urlencoded|a=1&b=2")]
    [InlineData("GET http://a/x?$filter=id eq 1 HTTP/1.1", "GET http://a/x?$filter=id%20eq%201|")]
    [InlineData("GET http://a/x?\n  a=1&\n  b=2", "GET http://a/x?a=1&b=2|")]
    [InlineData("GET {{later}}/x\n###\n@later = http://a", "GET http://a/x|")]
    [InlineData("POST http://a\nContent-Type: text/markdown\n\n# Title\n  text\n## Part\n\n# a comment",
        "POST http://a/|Content-Type: text/markdown|# Title\n  text\n## Part")]
    [InlineData("POST http://a\n\n{\n// why\n\"a\": 1}\n# a comment", "POST http://a/|{\n\"a\": 1}")]
    [InlineData("GET http://a\n\n# a comment", "GET http://a/|")]
    [InlineData("POST http://a\nContent-Type: application/x-ndjson\n\n{}\n{}\n\n",
        "POST http://a/|Content-Type: application/x-ndjson|{}\n{}\n")]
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
    [InlineData("GET http://a\n###\nGET http://a\n###\nGET http://a", "f has 3 requests; name the write")]
    [InlineData("POST http://a\nX-REQUEST-TYPE: GraphQL\n\nmutation { a }", "f:2: this short form")]
    [InlineData("POST http://a\nAuthorization: Digest me pw", "f:2: a login that the editor computes")]
    public void A_malformed_file_gets_a_line_that_names_the_place(string text, string error) =>
        Assert.StartsWith(error, Assert.Throws<UsageException>(() => Parse(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("add,get", "POST /token | POST /orders | GET /orders/")]
    [InlineData("create an order", "POST /token | POST /orders | ")]
    [InlineData("6,4,5", "POST /session,POST /token | POST /orders | GET /orders/")]
    [InlineData("6,2", "POST /session | GET /orders | ")]
    public void Requests_are_chosen_by_name_title_or_number_and_their_logins_come_first(string names, string jobs)
    {
        var script = Parse(Many, names.Split(','));

        string Place(AppRequest? request) => request is null ? "" : $"{request.Method} {request.Sample.AbsolutePath}";
        var preparations = string.Join(',', script.Preparations.Select(Place));
        var found = $"{preparations} | {Place(script.Probe)} | {Place(script.ReadBack)}";
        Assert.Equal(jobs, found.Replace("//", "/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "f has 6 requests; name the write")]
    [InlineData("put", "f has no request named 'put'")]
    [InlineData("7", "f has no request named '7'")]
    public void Without_a_valid_name_the_refusal_lists_the_requests(string name, string error)
    {
        var message = Assert.Throws<UsageException>(() => Parse(Many, name == "" ? [] : [name])).Message;

        Assert.StartsWith(error, message, StringComparison.Ordinal);
        Assert.EndsWith("1 login (POST), 2 at line 5 (GET), 3 Query (not supported), 4 add (POST), 5 get (GET), "
            + "6 at line 21 (POST)", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("# @name a\nPOST http://a/x\n###\nPOST http://a/y\nAuthorization: Bearer {{a.response.body.$.t}}", 1)]
    [InlineData("POST http://a/users/sign_in\n###\nPOST http://a/y", 1)]
    [InlineData("POST http://a/x\n\nlog=me&pwd=secret\n###\nPOST http://a/y", 1)]
    [InlineData("# @name a\nPOST http://a/auth/users\n###\nGET http://a/auth/users/{{a.response.body.$.id}}", 0)]
    [InlineData("POST http://a/x\n\nname={{$guid}}&password=p\n###\nGET http://a/x/{{$guid}}", 0)]
    public void A_login_is_not_mistaken_for_the_write_nor_a_write_for_a_login(string text, int logins)
    {
        var script = Parse(text);

        Assert.Equal((logins, logins == 0), (script.Preparations.Count, script.ReadBack is not null));
    }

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

    internal static AppScript Parse(string text, params string[] chosen) => new(
        "f", HttpFile.Lines("f", text), chosen, name => name == "TOKEN" ? "s3cret" : null,
        _ => "{\"id\": \"{{$guid}}\"}\n");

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
