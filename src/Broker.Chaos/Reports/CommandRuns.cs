namespace Broker.Chaos.Reports;

/// <summary>The runs of the user's command of an option such as <c>--feed</c>.</summary>
/// <param name="LastError">Continues the sentence "the command ..."; null if no run has failed.</param>
internal sealed record CommandRuns(string Option, int Count, int Failed, string? LastError)
{
    private const int MaxErrorChars = 600;

    /// <summary>One printable line. Of a long error it keeps the exit code and the end of the output.</summary>
    public string Describe()
    {
        string error = string.Join(' ', (LastError ?? "").Split('\n', StringSplitOptions.TrimEntries));
        if (error.Length > MaxErrorChars)
            error = $"{error[..(MaxErrorChars / 4)]}…{error[^(MaxErrorChars * 3 / 4)..]}";
        return $"{Option} failed in {Text.Of(Failed)} of {Text.Of(Count)} runs; "
            + $"the last of them {Text.Printable(error)}";
    }
}
