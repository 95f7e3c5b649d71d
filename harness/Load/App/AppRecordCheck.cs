using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

internal enum RecordState
{
    /// <summary>The read failed, so nothing is known about the record.</summary>
    Unread,
    Found,
    Absent,
}

/// <summary>One read of a control: the values of its write, real or invented, and the answer.</summary>
internal readonly record struct ControlRead(AppValues Values, AppAnswer Answer)
{
    /// <summary>The number of times that the answer holds the write's fresh id.</summary>
    public int Mentions => Answer.Body.AsSpan().Count(Values.Id.ToString());
}

/// <summary>
/// Decides whether a read has found its record. It learns that before any fault, from reads of written records and of
/// invented ones.
/// </summary>
internal sealed partial class AppRecordCheck
{
    private readonly AnswerForm _found;
    private readonly AnswerForm? _missing;

    /// <summary>The number of times that an answer repeats an id without having its record, as a search does.</summary>
    private readonly int _echoes;

    private readonly bool _isEmptyAbsent;

    public AppRecordCheck(IReadOnlyList<ControlRead> written, IReadOnlyList<ControlRead> invented)
    {
        _found = AnswerForm.CommonTo(written.Select(read => read.Answer.Form!));
        _echoes = invented.Max(read => read.Mentions);
        _isEmptyAbsent = !written.Any(read => IsEmpty(read.Answer));
        ShowsFreshValue = written.All(read => read.Mentions > _echoes);

        // An error of the server cannot stand for a missing record, because an outage looks the same.
        var answers = invented.Select(read => read.Answer).ToList();
        if (answers.All(answer => answer is { Form: not null, Status: < 500, Reply: AppReply.Ok or AppReply.Failed }))
        {
            _missing = AnswerForm.CommonTo(answers.Select(answer => answer.Form!));
        }
    }

    /// <summary>True if a record holds its write's fresh id, which proves that it is not somebody else's.</summary>
    public bool ShowsFreshValue { get; }

    /// <summary>Returns true if an answer may be a record, before anything has been learnt.</summary>
    public static bool MayBeRecord(ControlRead read) =>
        read.Answer is { IsOk: true, Form: { } form } && (!form.ReportsError || read.Mentions > 0);

    /// <summary>Returns true if an id that the application chose cannot be given to another record.</summary>
    public static bool IsUnique(string returned) =>
        Token().Matches(returned).Any(word => Guid.TryParse(word.Value, out _));

    /// <summary>Returns an id of the same format that the application has not given out.</summary>
    /// <param name="other">The id of another write, which shows the part that varies.</param>
    public static string Invent(string returned, string other)
    {
        var common = Token().Matches(other).Select(word => word.Value).ToHashSet();
        return Token().Replace(returned, word => common.Remove(word.Value) ? word.Value : Changed(word.Value));

        static string Changed(string word)
        {
            // The sum still fits into the 32 bits of a typical column.
            if (word.Length <= 18
                && long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                return (number + 1_000_000_000).ToString(CultureInfo.InvariantCulture);
            }

            if (Numbered().Match(word) is { Success: true } numbered)
            {
                return numbered.Groups[1].Value + Changed(numbered.Groups[2].Value);
            }

            var kept = Math.Max(0, word.Length - 8);
            return word[..kept] + string.Concat(word[kept..].Select(Shifted));
        }

        // A hexadecimal digit stays one.
        static char Shifted(char c) => c switch
        {
            >= '0' and <= '9' => (char)('0' + ((c - '0' + 5) % 10)),
            >= 'a' and <= 'f' => (char)('a' + ((c - 'a' + 3) % 6)),
            >= 'A' and <= 'F' => (char)('A' + ((c - 'A' + 3) % 6)),
            _ when char.IsAsciiLetter(c) => (char)(c - 1),
            _ => c,
        };
    }

    public RecordState Judge(ControlRead read)
    {
        if (read.Answer is not { Form: { } form } answer)
        {
            return RecordState.Unread;
        }

        if (answer.Status is 404 or 410 || (answer.IsOk && _isEmptyAbsent && IsEmpty(answer)))
        {
            return RecordState.Absent;
        }

        var looksFound = answer.IsOk && _found.Fits(form);
        var looksMissing = _missing?.Fits(form) == true;
        if (!ShowsFreshValue)
        {
            if (looksFound && !form.ReportsError)
            {
                return RecordState.Found;
            }

            return looksMissing && !form.ReportsError ? RecordState.Absent : RecordState.Unread;
        }

        if (read.Mentions > _echoes && answer.IsOk && (looksFound || !form.ReportsError))
        {
            return RecordState.Found;
        }

        // Another client's record has the structure of ours, but its page may have any title.
        var isOthers = looksFound || (answer.IsOk && !form.IsStructured && !_found.IsStructured);
        return (isOthers || looksMissing) && !form.ReportsError ? RecordState.Absent : RecordState.Unread;
    }

    private static bool IsEmpty(AppAnswer answer) => answer.Body.AsSpan().Trim() is "" or "null" or "[]" or "{}";

    [GeneratedRegex("[A-Za-z0-9-]+")]
    private static partial Regex Token();

    [GeneratedRegex(@"^([A-Za-z]+-)(\d{1,18})$")]
    private static partial Regex Numbered();
}
