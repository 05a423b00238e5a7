using Broker.Model;

namespace Broker.Server.Services;

/// <summary>Draws ids from one seeded source. Thread-safe.</summary>
internal sealed class RandomIds(Random random)
{
    private readonly Lock _gate = new();

    public TopicId NewTopicId()
    {
        lock (_gate)
            return TopicId.New(random);
    }

    public Guid NewGuid()
    {
        lock (_gate)
            return RandomGuid.Next(random);
    }

    public int NewSessionId() => Next(1, int.MaxValue);

    public int Next(int min, int end)
    {
        lock (_gate)
            return random.Next(min, end);
    }
}
