using Testbed.Clients;

namespace Testbed.Tests.Unit.Clients;

public sealed class ErrorPhrasesTests
{
    private readonly ErrorPhrases _phrases = new(text => text.Replace("hunter2", "***", StringComparison.Ordinal));

    [Fact]
    public void Errors_with_one_code_are_counted_together_whatever_their_words()
    {
        Assert.Equal("error 1: bad key a", _phrases.Of("error 1", "bad key a."));
        Assert.Equal("error 1: bad key a", _phrases.Of("error 1", "bad key b."));
        Assert.Equal("error 2: bad key b", _phrases.Of("error 2", "bad key b."));
    }

    [Fact]
    public void Words_become_one_printable_line_without_any_part_of_a_secret()
    {
        Assert.Equal("e: a  [2J b", _phrases.Of("e", "a\n\u001b[2J\u202eb"));
        Assert.EndsWith("x*** ...", _phrases.Of("f", new string('x', 196) + "hunter2 and more"), StringComparison.Ordinal);
    }
}
