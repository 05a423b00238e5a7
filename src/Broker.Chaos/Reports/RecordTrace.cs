using System.Text.Json.Serialization;

namespace Broker.Chaos.Reports;

/// <param name="Time">Nanoseconds since the run began; null for the outcome at its end.</param>
internal sealed record TraceStep(long? Time, string Event, string Detail)
{
    public const string Fault = "fault";

    [JsonIgnore]
    public string Clock => Time is { } time ? $"{Text.Clock(time)}.{time / 1_000_000 % 1000:000}" : "end";
}

/// <summary>The history of one record that the program under test lost or repeated.</summary>
internal sealed record RecordTrace
{
    public required string Id { get; init; }

    public required string Anomaly { get; init; }

    public required string Title { get; init; }

    public required IReadOnlyList<TraceStep> Steps { get; init; }

    /// <summary>What the steps leave out, or null.</summary>
    public string? Note { get; init; }

    /// <summary>Null if the program's logs were not searched.</summary>
    public LogExcerpt? Log { get; init; }

    /// <summary>Null unless the steps show a cause.</summary>
    public string? Cause { get; init; }

    public string? Fix { get; init; }

    /// <summary>The number of records with this anomaly.</summary>
    public int Affected { get; init; }

    /// <summary>The number of those whose histories show the same cause.</summary>
    public int Explained { get; init; }

    /// <summary>The labelled sentences that follow the steps.</summary>
    public IEnumerable<(string Label, string Sentence)> Conclusions()
    {
        if (Note is not null)
            yield return ("Note", Note);
        string share = Affected > 1 ? $" {Text.Of(Explained)} of the {Text.Of(Affected)} records show this." : "";
        yield return Cause is null
            ? ("Cause", "The program's traffic does not show one. Check its log at these times.")
            : ("Likely cause", Cause + share);
        if (Fix is not null)
            yield return ("Fix", Fix);
    }
}
