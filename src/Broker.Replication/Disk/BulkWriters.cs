namespace Broker.Replication;

/// <summary>
/// The bulk threads of a write lane. A direct write blocks until the disk has it, so several threads divide the logs
/// of a round to keep the disk's queue filled. No thread waits for another. One round runs at a time.
/// </summary>
/// <param name="signal">Makes the thread of a writer call <see cref="Run"/>.</param>
/// <param name="write">Called with a writer and an item, once for each item of the round.</param>
/// <param name="flush">Called with a writer after its last item.</param>
/// <param name="finish">Called once, after all flushes. Never called if a writer throws.</param>
internal sealed class BulkWriters(
    int count, Action<int> signal, Action<int, int> write, Action<int> flush, Action finish)
{
    private readonly int[] _isDue = new int[count];
    private int _items;
    private int _taken;
    private int _running;

    /// <summary>Starts a round, which may be empty.</summary>
    public void Start(int items)
    {
        int writers = Math.Clamp(items, 1, count);
        (_items, _taken, _running) = (items, writers, writers);
        for (int i = 0; i < writers; i++)
        {
            Volatile.Write(ref _isDue[i], 1);
            signal(i);
        }
    }

    public void Run(int writer)
    {
        // A loop may run more often than it is signalled.
        if (Interlocked.Exchange(ref _isDue[writer], 0) == 0)
            return;

        for (int item = writer; item < _items; item = Interlocked.Increment(ref _taken) - 1)
            write(writer, item);
        flush(writer);
        if (Interlocked.Decrement(ref _running) == 0)
            finish();
    }
}
