using Broker.Replication;
using Broker.Server.Queues.Messaging.Sources;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>Sends one consumer's outcomes to its source in batches, a few at a time. Not thread-safe.</summary>
/// <param name="settled">Receives each delivery, and whether its outcome was applied.</param>
internal sealed class SettlementRounds(
    MessageSource source, Action<Task> guard, Action<Delivery, bool> settled, Action roundEnded)
{
    private const int MaxRounds = 4;

    private readonly List<Task> _running = [];
    private List<Delivery> _waiting = [];
    private int _rounds;
    private bool _isScheduled;

    public bool IsIdle => _rounds == 0;

    /// <summary>The outcomes that are not sent yet.</summary>
    public int Backlog => _waiting.Count;

    /// <summary>A fetch would overtake these records, because their leader still counts them as held.</summary>
    public bool HasUnsentReturns =>
        _waiting.Exists(static each => each.Outcome is Settlement.Return or Settlement.Release);

    /// <summary>Completes when the outcomes so far are applied or have failed, whatever is added meanwhile.</summary>
    public async Task FlushAsync()
    {
        if (!_isScheduled && _waiting.Count > 0)
            await Waiting.FirstAsync([.. _running.Where(static round => !round.IsCompleted)]);
        await Waiting.AllAsync(_running);
    }

    public void Add(Delivery delivery)
    {
        _waiting.Add(delivery);
        ScheduleRound();
    }

    private void ScheduleRound()
    {
        if (_isScheduled || _waiting.Count == 0 || _rounds == MaxRounds)
            return;
        (_isScheduled, _rounds) = (true, _rounds + 1);
        _running.RemoveAll(static round => round.IsCompleted);
        _running.Add(RunRoundAsync());
        guard(_running[^1]);
    }

    private async Task RunRoundAsync()
    {
        try
        {
            // The other outcomes of the same read join this round.
            await Task.Yield();
            List<Delivery> round = _waiting;
            (_waiting, _isScheduled) = ([], false);

            // Failures go before returns, so that a returned message cannot overtake an earlier one that failed.
            // Partitions complete separately: one without a leader must not keep another's ended locks in a claim.
            await Waiting.AllAsync(round.GroupBy(each => (Outcome: each.Outcome!.Value, each.Receipt.Partition))
                .OrderBy(same => same.Key.Outcome).Select(same => SettleAsync([.. same], same.Key.Outcome)));
        }
        finally
        {
            _rounds--;
            ScheduleRound();
            roundEnded();
        }
    }

    private async Task SettleAsync(List<Delivery> deliveries, Settlement outcome)
    {
        RouteError?[] errors = await source.SettleAsync(deliveries, outcome);
        for (int i = 0; i < deliveries.Count; i++)
            settled(deliveries[i], errors[i] is null);
    }
}
