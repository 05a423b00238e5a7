namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>What the steps of a sequence with races share. They must run on one thread at a time.</summary>
internal sealed class RaceContext
{
    public RaceContext(RuleContext rules, int seed)
    {
        (Rules, Random) = (rules, new(seed));
        Ledger = new(rules.Ledger, Paths, rules.Tally);
        Overlaps = new(rules.Transport.Kafka.Time, rules.Tally);
    }

    public RuleContext Rules { get; }

    public Random Random { get; }

    public MessagePaths Paths { get; } = new();

    public ConfirmLedger Ledger { get; }

    public Overlaps Overlaps { get; }

    /// <summary>The round that is running.</summary>
    public Round Round { get; set; } = null!;

    public void Log(string line) => Rules.Transport.Kafka.Log(line);

    /// <summary>Makes one attempt, and returns the default value if it is refused or has no response.</summary>
    public async Task<T?> TryAsync<T>(Func<Task<T>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (Exception failure) when (failure is RetryException or RefusalException)
        {
            Log($"failed: {failure.Message}");
            return default;
        }
    }
}
