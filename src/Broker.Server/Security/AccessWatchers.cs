namespace Broker.Server.Security;

/// <summary>The waiting calls and open sessions that must be authorized again after a change. Thread-safe.</summary>
internal sealed class AccessWatchers
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Action> _watchers = [];

    public IDisposable Add(Action changed)
    {
        lock (_gate)
            return new Registration(this, _watchers.AddLast(changed));
    }

    public void Notify()
    {
        Action[] all;
        lock (_gate)
            all = [.. _watchers];
        foreach (Action changed in all)
            changed();
    }

    private sealed class Registration(AccessWatchers owner, LinkedListNode<Action> node) : IDisposable
    {
        public void Dispose()
        {
            lock (owner._gate)
                node.List?.Remove(node);
        }
    }
}
