using System.Collections.Immutable;

namespace Broker.Chaos.Workloads.Metadata;

/// <summary>
/// A topic from its creation to its deletion: one that is created under its name afterwards is another one, with other
/// keys. Any thread.
/// </summary>
internal sealed class TopicLife(string name, ImmutableArray<int> keys)
{
    private readonly Lock _gate = new();
    private int _users;
    private TaskCompletionSource? _left;

    public string Name => name;

    public ImmutableArray<int> Keys { get; private set; } = keys;

    /// <summary>
    /// Nobody knows the outcome of something that was asked of it. It may come yet, and would meet whatever has the
    /// name by then, because requests name topics by their names.
    /// </summary>
    public bool HasDoubts { get; private set; }

    public void Doubt() => HasDoubts = true;

    public void Extend(int key) => Keys = Keys.Add(key);

    /// <summary>Begins to use it; false where it is closed.</summary>
    public bool TryEnter()
    {
        lock (_gate)
        {
            _users += _left is null ? 1 : 0;
            return _left is null;
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (--_users == 0)
            {
                _left?.SetResult();
            }
        }
    }

    /// <summary>Lets nobody in any more, and ends when all have left.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            _left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_users == 0)
            {
                _left.SetResult();
            }

            return _left.Task;
        }
    }

    public void Open()
    {
        lock (_gate)
        {
            _left = null;
        }
    }
}
