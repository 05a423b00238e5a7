namespace Broker.Server.Budgets;

/// <summary>
/// Counts the producers or names that each client has recently added on this broker. A client that adds few may still
/// use a budget that another client has filled. The counts are lost in a restart. Thread-safe.
/// </summary>
/// <param name="budgets">The smallest of them determines how many entries are few.</param>
internal sealed class NewEntries(params StateBudget[] budgets)
{
    public const int ProducerBytes = 320;

    private const int MaxClients = 4096;
    private const int MinAllowance = 16;

    private readonly Lock _gate = new();
    private Dictionary<BudgetClient, long> _counts = [];
    private long _sum;

    private long Capacity => budgets.Min(static budget => budget.Limit) / ProducerBytes;

    public bool AreFew(BudgetClient client)
    {
        lock (_gate)
            return _counts.GetValueOrDefault(KeyOf(client)) < Math.Max(MinAllowance, Capacity / 512);
    }

    public void Count(BudgetClient client)
    {
        BudgetClient key = KeyOf(client);
        lock (_gate)
        {
            _counts[key] = _counts.GetValueOrDefault(key) + 1;
            if (++_sum / 2 <= Capacity && _counts.Count <= MaxClients)
                return;

            // Halving drops old counts and small clients, and keeps the large clients distinguishable.
            _counts = _counts.Where(each => each.Value > 1).ToDictionary(each => each.Key, each => each.Value / 2);
            _sum = _counts.Values.Sum();
        }
    }

    private static BudgetClient KeyOf(BudgetClient client) =>
        client with { Id = FairShare.OwnerOf(client.Id ?? "") };
}

/// <param name="Id">The client id, or the transactional id.</param>
internal readonly record struct BudgetClient(string? Id, string? User = null, string? Address = null)
{
    /// <summary>All clients of its user as one; null without authentication.</summary>
    public BudgetClient? WholeUser() => User is null or "ANONYMOUS" ? null : new BudgetClient(null, User);
}
