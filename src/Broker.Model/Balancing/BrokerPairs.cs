namespace Broker.Model.Balancing;

/// <summary>Repeats a step between a loaded and a less loaded broker, always trying the extremes first.</summary>
/// <param name="isNeeded">If false for a pair, also false for every more loaded destination.</param>
/// <param name="step">Moves some load, or returns false.</param>
internal sealed class BrokerPairs(
    ReplicaLayout layout,
    Func<PlannedBroker, (long, long)> load,
    Func<PlannedBroker, PlannedBroker, bool> isNeeded,
    Func<PlannedBroker, PlannedBroker, bool> step)
{
    private readonly PlannedBroker[] _byLoad = [.. layout.Active];

    // A failed step scans all of a broker's replicas, so its pair waits until the other pairs are exhausted.
    private readonly bool[,] _hasFailed = new bool[layout.Brokers.Count, layout.Brokers.Count];

    /// <summary>Returns whether any step was taken.</summary>
    public bool Run()
    {
        bool hasChanged = false;
        while (TryStep())
        {
            hasChanged = true;
            while (TryStep())
            {
            }

            Array.Clear(_hasFailed);
        }

        return hasChanged;
    }

    private bool TryStep()
    {
        Sort();
        for (int i = 0; i < _byLoad.Length; i++)
        {
            for (int j = _byLoad.Length - 1; j > i && isNeeded(_byLoad[i], _byLoad[j]); j--)
            {
                ref bool hasFailed = ref _hasFailed[_byLoad[i].Index, _byLoad[j].Index];
                if (!hasFailed && step(_byLoad[i], _byLoad[j]))
                    return true;
                hasFailed = true;
            }
        }

        return false;
    }

    // An insertion sort, descending: a step displaces only two brokers.
    private void Sort()
    {
        for (int i = 1; i < _byLoad.Length; i++)
        {
            for (int j = i; j > 0 && load(_byLoad[j - 1]).CompareTo(load(_byLoad[j])) < 0; j--)
                (_byLoad[j - 1], _byLoad[j]) = (_byLoad[j], _byLoad[j - 1]);
        }
    }
}
