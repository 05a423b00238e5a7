using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Logs;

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
        var accounts = history.Operations
            .Where(operation => operation.Function == Functions.Accounts)
            .Select(operation => operation.Value)
            .OfType<Keys>()
            .SelectMany(keys => keys.All)
            .Where(history.Logs.ContainsKey)
            .ToList();
        var seen =
            from account in accounts
            from place in history.Logs[account].Places
            where place.Entry.Witness is not null
            select (place.Entry, LedgerEntry.FromValue(place.Entry.Value).Amount);

        return
            from transfer in seen.GroupBy(each => each.Entry.Writer?.Index)
            let sum = transfer.Sum(each => each.Amount)
            where sum != 0
            select new Anomaly(
                Name,
                $"a transfer changed the total by {sum}",
                transfer.First().Entry.Writer is { } writer ? [writer] : []);
    }
}
