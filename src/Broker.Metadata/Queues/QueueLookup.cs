using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Finds the queues of an image. Each look-up costs the same however many queues exist.</summary>
internal static class QueueLookup
{
    extension(ClusterImage image)
    {
        /// <summary>The replicated queues, in the order of their names.</summary>
        public IEnumerable<QueueImage> ReplicatedQueues =>
            image.Topics.Values.Select(image.FindQueue).OfType<QueueImage>();

        /// <summary>The queues of both stores that have a declaration, in the order of their names.</summary>
        public IEnumerable<QueueImage> DeclaredQueues => image.Topology.Queues.Select(image.QueueOf);

        /// <summary>The queues, and the groups of deleted queues, that have a deletion in progress.</summary>
        public IEnumerable<QueueImage> DeletingQueues => image.QueueDeletions.Keys.Select(image.GroupOf);

        /// <summary>The replicated queue with this topic name; null for any other topic or share group.</summary>
        public QueueImage? FindQueue(string name) => image.FindQueue(image.FindTopic(name));

        /// <summary>The queue that owns this topic; null for any other topic.</summary>
        public QueueImage? FindQueue(TopicImage? topic) =>
            topic is { Settings.IsQueue: true } ? new(image, topic.Name, topic) : null;

        /// <summary>A replicated or transient queue.</summary>
        public QueueImage? FindQueue(TopicId id) => image.FindTopic(id) is { } topic ? image.FindQueue(topic)
            : image.Topology.FindDeclared(id) is { } transient ? new(image, transient)
            : null;

        /// <summary>The declared queue, or else the native one that has this name after the host's prefix.</summary>
        public QueueImage? FindQueue(string host, string name) =>
            image.FindDeclaration(host, name) is { } queue ? new(image, queue) : null;

        /// <summary>For the path of every message, which must not allocate a <see cref="QueueImage"/>.</summary>
        public TopicId? FindQueueId(string host, string name) => image.FindDeclaration(host, name)?.Id;

        /// <summary>The topic or queue with this id, which must exist.</summary>
        public RouteTarget TargetOf(TopicId id, bool isByName = false) =>
            new(image.FindTopic(id), image.Topology.FindDeclared(id), isByName);

        /// <summary>A native queue has no stored declaration, so this derives one for the virtual host.</summary>
        public QueueDeclaration? FindDeclaration(string host, string name) => image.Topology.FindDeclared(host, name)
            ?? (image.Topology.Hosts.TryGetValue(host, out string? prefix)
                && image.FindTopic(prefix + name) is { Settings.IsQueue: true } topic
                && image.Topology.FindDeclared(topic.Id) is null
                    ? new QueueDeclaration(host, name) { Id = topic.Id, Topic = topic.Name, IsNative = true }
                    : null);

        /// <summary>The transient queues for which ACLs use this name.</summary>
        public IEnumerable<QueueImage> TransientQueuesNamed(string name) =>
            image.Topology.TransientsNamed(name).Select(image.QueueOf);

        /// <summary>For a declaration that need not be in this image.</summary>
        public QueueImage QueueOf(QueueDeclaration queue) => new(image, queue);

        /// <summary>The share group with this id, which need not exist, and the queue that it belongs to.</summary>
        public QueueImage GroupOf(string group) => new(image, group, image.FindTopic(group));
    }
}
