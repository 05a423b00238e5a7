using Broker.Model;

namespace Broker.Comparison.Steps;

/// <summary>A consumer process, which can restart with another protocol and subscription.</summary>
/// <param name="name">Begins its client, instance and member ids, so that assignors order members alike.</param>
internal sealed class Member(string name)
{
    public string Name => name;

    /// <summary>Empty unless it has joined.</summary>
    public string Id { get; set; } = "";

    public string? InstanceId { get; set; }

    /// <summary>The generation or member epoch.</summary>
    public int Epoch { get; set; } = -1;

    public bool IsClassic { get; set; }

    public string[] Topics { get; set; } = [];

    public string[] Assignors { get; set; } = [];

    public (TopicId Topic, int[] Partitions)[] Assigned { get; set; } = [];

    public int Restarts { get; set; }

    public bool HasJoined => Id != "";

    public void Forget() => (Id, Epoch, Assigned) = ("", -1, []);
}
