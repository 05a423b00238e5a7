using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Checkers.Transactions;

/// <summary>
/// Money came from nowhere or went there: what one transaction did to the accounts, as readers of committed records
/// see it in the end, does not add up to nothing.
/// </summary>
internal sealed class BankTotal : IChecker
{
    public string Name => "bank-total";

    public IEnumerable<Anomaly> Check(History history)
    {
        var accounts = history.With(name => name == Functions.Accounts)
            .Select(operation => operation.Value)
            .OfType<Keys>()
            .SelectMany(keys => keys.All)
            .Where(history.Logs.ContainsKey)
            .ToList();
        var seen =
            from account in accounts
            from place in history.Logs[account].Places
            where place.Entry.HasWitness
            select place.Entry;

        // By the index of the writer plus one: entries without a writer count as one transfer.
        PackedLongs sums = new(missing: 0);
        foreach (Entry entry in seen)
        {
            sums[entry.WriterIndex + 1] += LedgerEntry.FromValue(entry.Value).Amount;
        }

        foreach (Entry entry in seen.Where(entry => sums[entry.WriterIndex + 1] != 0))
        {
            yield return new Anomaly(
                Name,
                $"a transfer changed the total by {sums[entry.WriterIndex + 1]}",
                entry.Writer is { } writer ? [writer] : []);
            sums[entry.WriterIndex + 1] = 0;
        }
    }
}
