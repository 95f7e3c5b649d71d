using System.Net;
using System.Text;
using Testbed.Harness.Load.App;
using Testbed.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.App;

public sealed class AppClientTests
{
    private readonly List<string> _asked = [];

    [Theory]
    [InlineData(302, "/login?next=/orders", AppReply.Denied, "POST /orders")]
    [InlineData(303, "http://sso.test/start", AppReply.Denied, "POST /orders")]
    [InlineData(302, "/door", AppReply.Denied, "POST /orders,GET /door")]
    [InlineData(303, "/orders/7", AppReply.Ok, "POST /orders,GET /orders/7")]
    [InlineData(307, "/v2/orders", AppReply.Ok, "POST /orders,POST /v2/orders")]
    [InlineData(301, "/orders/", AppReply.Failed, "POST /orders")]
    [InlineData(307, "http://other.test/orders", AppReply.Failed, "POST /orders")]
    [InlineData(307, "http://app:81/orders", AppReply.Failed, "POST /orders")]
    [InlineData(302, "//other.test/", AppReply.Ok, "POST /orders")]
    public void Only_redirects_within_the_host_are_followed_and_a_login_page_is_no_success(
        int status, string location, AppReply reply, string asked)
    {
        var answer = Send("POST http://app/orders", path => path switch
        {
            "/orders" => Response(status, "", "Location", location),
            "/door" => Response(200, "<input type=\"password\">"),
            _ => Response(200, "done"),
        }, followsForm: true);

        Assert.Equal((reply, asked), (answer.Reply, string.Join(',', _asked)));
    }

    [Fact]
    public void The_page_after_a_form_is_no_part_of_the_write()
    {
        var answer = Send(
            "POST http://app/orders", path => Response(path == "/orders" ? 302 : 500, "", "Location", "/7"));

        Assert.Equal((AppReply.Ok, "POST /orders"), (answer.Reply, Assert.Single(_asked)));
    }

    [Theory]
    [InlineData("<style")]
    [InlineData("<script>")]
    [InlineData("<a")]
    [InlineData("password")]
    [InlineData("://a:")]
    public void A_page_of_unclosed_elements_is_still_quoted(string piece)
    {
        var answer = Send("POST http://app/orders", _ =>
        {
            var response = Response(500, "broken " + string.Concat(Enumerable.Repeat(piece, 200_000)));
            response.Content.Headers.ContentType = new("text/html");
            return response;
        });

        Assert.StartsWith("answers 500: \"broken", answer.Words, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(429, AppReply.RateLimited, "answers 429 (a rate limit): \"no\"")]
    [InlineData(401, AppReply.Denied, "answers 401 (a token or login that is missing, wrong or expired): \"no\"")]
    [InlineData(503, AppReply.Failed, "answers 503: \"no\"")]
    public void A_rate_limit_and_an_expired_token_are_named(int status, AppReply reply, string words)
    {
        var answer = Send("POST http://app/orders", _ => Response(status, "no\n"));

        Assert.Equal((reply, words), (answer.Reply, answer.Words));
    }

    [Theory]
    [InlineData("Authorization: Bearer open/sesame", "bad token open%2Fsesame", "sesame")]
    [InlineData("Cookie: a=1; sid=biscuit", "{\"sid\":\"biscuit\"}", "biscuit")]
    [InlineData("X-Api: it's-mine", "it&#39;s-mine", "mine")]
    [InlineData("X-Api: {{TOKEN}}-x", "s3cret", "s3cret")]
    [InlineData("Authorization: Basic me hunter2", "me:hunter2 bWU6aHVudGVyMg==", "hunter2|bWU6")]
    [InlineData("\n{\"password\": \"hunter2\"}", "wrong: hunter2", "hunter2")]
    [InlineData("", "new session fresh-cookie, or 9f8e7d6c5b4a39281706", "fresh|9f8e")]
    [InlineData("", "no postgres://shop:hun@ter2@db/shop", "hun|ter2")]
    [InlineData("", "Host=db;Password=hunter2;Pooling=true", "hunter2")]
    [InlineData("", "dbname=shop password='hun ter2'", "hun|ter2")]
    [InlineData("", "{\"PASSWORD\": \"hunter2\"}", "hunter2")]
    [InlineData("", "dial shop:hunter2@tcp(db:3306)/shop", "hunter2")]
    [InlineData("", "PDO->__construct('mysql:host=db', 'shop', 'hunter2', Array)", "hunter2")]
    public void An_answer_that_repeats_a_secret_is_quoted_without_it(string rest, string echo, string secret)
    {
        // The quote may end anywhere in the secret.
        foreach (var padding in new[] { 0, 190 })
        {
            var answer = Send("POST http://app/orders\n" + rest, _ =>
                Response(500, new string('.', padding) + " " + echo, "Set-Cookie", "s=fresh-cookie; Path=/"));

            Assert.DoesNotMatch(secret, answer.Words);
        }
    }

    [Fact]
    public void An_answer_is_shortened_and_stays_one_line_of_text()
    {
        var answer = Send("POST http://app/orders", _ => Response(500, "a\u001b[2J\r\n\u202e" + new string('é', 1 << 20)));

        Assert.Equal($"answers 500: \"a [2J {new string('é', 194)} ...\"", answer.Words);
    }

    [Theory]
    [InlineData("headers.Location", "/orders/7?v=1")]
    [InlineData("body.$.orders[0].id", "7")]
    [InlineData("body.$.none", null)]
    public void An_id_is_taken_from_the_answer_without_the_host_of_a_link(string path, string? returned)
    {
        var answer = Send(
            "# @name a\nPOST http://app/orders\n###\nGET http://app/{{a.response." + path + "}}",
            _ => Response(201, "{\"orders\": [{\"id\": 7}]}", "Location", "http://other.test/orders/7?v=1"));

        Assert.Equal(returned, answer.Values.Values.SingleOrDefault());
    }

    internal static HttpResponseMessage Response(int status, string body, string? header = null, string? value = null)
    {
        var response = new HttpResponseMessage((HttpStatusCode)status)
        {
            Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)),
        };
        response.Headers.TryAddWithoutValidation(header ?? "Server", value);
        return response;
    }

    private AppAnswer Send(string file, Func<string, HttpResponseMessage> answer, bool followsForm = false)
    {
        var time = new VirtualClock();
        var script = HttpFileTests.Parse(file);
        using var client = new AppClient(script, new Server(_asked, answer), time, text => text);
        return time.Run(
            () => client.SendAsync(script.Probe, AppRequest.SampleValues, CancellationToken.None, followsForm));
    }

    private sealed class Server(List<string> asked, Func<string, HttpResponseMessage> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            asked.Add($"{request.Method} {request.RequestUri!.AbsolutePath}");
            return Task.FromResult(answer(request.RequestUri.AbsolutePath));
        }
    }
}
