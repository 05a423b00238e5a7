namespace Broker.Comparison;

/// <summary>The result of one replay.</summary>
internal sealed class Outcome(Sequence sequence)
{
    public Sequence Sequence => sequence;

    /// <summary>This broker's exchanges, up to the one that ended the comparison.</summary>
    public List<Exchange> Compared { get; } = [];

    /// <summary>Whether an intended difference ended the comparison early.</summary>
    public bool HasDiverged { get; private set; }

    /// <summary>The requests up to an unlisted difference, with both responses; null without one.</summary>
    public string? Failure { get; private set; }

    public string? FailedApi => Failure is null ? null : Compared[^1].Api.Split(' ')[0];

    /// <summary>Compares one exchange, and returns whether the later ones can be compared too.</summary>
    public bool Add(Exchange? kafka, Exchange own)
    {
        Compared.Add(own);
        if (kafka?.Api == own.Api && Differences.Explain(kafka.Response, own) is { } rules)
            return !(HasDiverged = rules.Any(each => each.Diverges));

        string earlier = string.Concat(
            Compared[..^1].Select(each => $"  {each.Api} {each.Request}\n    {each.Response}\n"));
        Failure = $"""
            --steps '{sequence}'
            {earlier}  {own.Api} {own.Request}
                Kafka:  {(kafka?.Api == own.Api ? "" : $"another request, {kafka?.Api}: ")}{kafka?.Response}
                Broker: {own.Response}
            """;
        return false;
    }
}
