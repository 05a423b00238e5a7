namespace Broker.Server.Budgets;

/// <summary>
/// Counts the producers that each client has recently added to partitions on this broker. A client that adds few may
/// still write to a topic that another client has filled. The counts are lost in a restart. Thread-safe.
/// </summary>
internal sealed class NewProducers(StateBudget budget)
{
    public const int ProducerBytes = 320;

    private const int MaxClients = 4096;
    private const int MinAllowance = 16;

    private readonly Lock _gate = new();
    private Dictionary<ProducerClient, long> _counts = [];
    private long _sum;

    private long Capacity => budget.Limit / ProducerBytes;

    public bool AreFew(ProducerClient client)
    {
        lock (_gate)
            return _counts.GetValueOrDefault(KeyOf(client)) < Math.Max(MinAllowance, Capacity / 512);
    }

    public void Count(ProducerClient client)
    {
        ProducerClient key = KeyOf(client);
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

    private static ProducerClient KeyOf(ProducerClient client) =>
        client with { Id = FairShare.OwnerOf(client.Id ?? "") };
}

/// <param name="Id">The client id, or the transactional id.</param>
internal readonly record struct ProducerClient(string? Id, string? User = null, string? Address = null);
