using System.Text.Json;
using System.Web;
using CsCheck;
using Testbed.Clients.Http;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Systems;

public sealed class RedactorTests
{
    private const string Hidden = "{env:X}";

    private static readonly string[] Words = ["a.b", "a%2Eb", "x", " "];

    /// <summary>Options and their values, in which § stands for the password.</summary>
    private static readonly (string Option, string Template)[] Places =
    [
        ("--nodes", "postgres://me:§@db:5432/shop"), ("--nodes", "redis://§@db"),
        ("--nodes", "jdbc:mysql://db/shop?user=me&password=§"), ("--nodes", "me:§@tcp(db:3306)/shop"),
        ("--nodes", "Host=db;Username=me;Password=§;Database=shop"), ("--nodes", "host=db password=§ user=me"),
        ("--nodes", "db:6379,password=§,ssl=false"), ("--setting", "requirepass=§"), ("-p", "db.passwd=§"),
        ("--app", "http://me:§@web/orders"), ("--app", "POST http://web/orders?token=§&n=1"),
    ];

    [Fact]
    public void A_secret_is_found_however_it_was_escaped() =>
        Gen.String[Gen.Char["aZ9.+/=% '\"\\&<\nü€"], 4, 20].Sample(secret =>
        {
            string[] forms =
            [
                secret, Sent(secret, TextPlace.Url), Sent(secret, TextPlace.JsonString), Uri.EscapeDataString(secret),
                HttpUtility.UrlEncode(secret), JsonEncodedText.Encode(secret).Value,
            ];
            var redactor = Of(secret);
            Assert.All(forms, form => Assert.Equal($"({Hidden})", redactor.Redact($"({form})")));
        });

    [Fact]
    public void A_password_in_an_option_appears_neither_in_the_saved_command_nor_in_any_output()
    {
        var distinct = Gen.String[Gen.Char["aZ9._~!*-ü"], 5, 16].Select(text => $"Q{text}7x");
        var word = Gen.String[Gen.Char["qzj"], 5, 12];
        Gen.Select(Gen.Int[0, Places.Length - 1], distinct, word, Gen.Bool, Gen.Bool).Sample(each =>
        {
            var (place, strong, weak, isWeak, isJoined) = each;
            var (option, template) = Places[place];
            var password = isWeak ? weak : strong;
            var value = template.Replace("§", password, StringComparison.Ordinal);
            string[] line = isJoined ? ["run", $"{option}={value}"] : ["run", option, value];
            List<string> outputs = [string.Join(' ', line), $"login failed: password={password}"];
            if (!isWeak)
            {
                outputs.AddRange([$"bad {password}.", Uri.EscapeDataString(value), JsonSerializer.Serialize(line)]);
            }

            // The filter belongs to the context of its command, and must not outlive this case.
            ExecutionContext.Run(ExecutionContext.Capture()!, _ =>
            {
                Redactor.Begin(line);
                outputs = outputs.ConvertAll(OutputFilter.Apply);
            }, null);

            Assert.All(outputs.Concat(Passwords.HideAll(line)), shown =>
            {
                Assert.DoesNotContain(password, shown, StringComparison.Ordinal);
                Assert.DoesNotContain(Uri.EscapeDataString(password), shown, StringComparison.Ordinal);
            });
        });
    }

    [Theory]
    [InlineData("Bearer%20data", "Bearer%20" + Hidden)]
    [InlineData("\e[0mdata", "\e[0m" + Hidden)]
    [InlineData(@"AUTH\r\ndata", @"AUTH\r\n" + Hidden)]
    [InlineData("metadata {data}", "metadata {data}")]
    public void A_short_secret_counts_only_as_a_word(string text, string redacted) =>
        Assert.Equal(redacted, Of("data").Redact(text));

    [Fact]
    public void The_login_of_basic_authentication_is_a_secret()
    {
        var file = SystemFile.Read(
            "mine", """{ "like": "etcd", "client": { "kind": "etcd", "settings": { "user": "me", "password": "mine" } } }""");

        Assert.Equal("Basic {login}", file.Secrets.Redactor.Redact("Basic " + Convert.ToBase64String("me:mine"u8)));
    }

    [Fact]
    public void A_long_line_is_redacted_in_pieces_as_it_would_be_whole() =>
        Gen.Int[0, Words.Length - 1].Select(index => Words[index]).Array[Redactor.PieceLength * 2].Sample(
            words =>
            {
                var line = string.Concat(words);
                using var source = new StringReader(line);
                using var target = new StringWriter { NewLine = "\n" };
                return Of("a.b").Copy(source, target) && target.ToString() == Of("a.b").Redact(line);
            },
            iter: 20);

    [Fact]
    public void A_log_that_cannot_be_rewritten_is_removed_with_a_warning_and_the_others_are_redacted()
    {
        using var directory = new ScratchDirectory();
        File.WriteAllText(directory.In("n0.log"), "hunter2");
        File.WriteAllText(directory.In("n1.log"), "hunter2");
        Directory.CreateDirectory(directory.In("n0.log.new"));

        var warnings = Of("hunter2").RedactLogs(directory.FullPath);

        Assert.Contains("n0.log", Assert.Single(warnings), StringComparison.Ordinal);
        Assert.Equal([Hidden], Directory.GetFiles(directory.FullPath).Select(File.ReadAllText));
    }

    private static Redactor Of(string secret) => new([secret], Hidden);

    private static string Sent(string secret, TextPlace place) =>
        new HttpTemplate([new("x", true)], place, new Dictionary<string, string> { ["x"] = secret }).FillText(default);
}
