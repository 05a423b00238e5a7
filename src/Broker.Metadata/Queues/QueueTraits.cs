using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using static Broker.Metadata.QueueKind;

namespace Broker.Metadata;

/// <summary>The decisions by kind or state that several features share.</summary>
internal static class QueueTraits
{
    extension(QueueKind kind)
    {
        /// <summary>Whether it has a topic of its own, which keeps each record until the job is finished.</summary>
        public bool OwnsTopic => kind switch
        {
            Native or Declared or Temporary or Delay => true,
            Transient or DirectReply or DeadLetters or Subscription or ShareGroup => false,
        };

        /// <summary>Whether its records exist for it alone, so that it starts at the first and frees each.</summary>
        public bool OwnsRecords => kind.OwnsTopic || kind.IsInMemory;

        /// <summary>Whether its records are other queues' dead letters, and its state is that of each letter.</summary>
        public bool HoldsDeadLetters => kind switch
        {
            DeadLetters => true,
            Native or Declared or Temporary or Delay or Transient or DirectReply or Subscription or ShareGroup => false,
        };

        /// <summary>Whether its jobs are the records of the topic that has its share group's name.</summary>
        public bool ReadsNamesake => kind switch
        {
            Native or Declared or Temporary or Delay or DeadLetters => true,
            Transient or DirectReply or Subscription or ShareGroup => false,
        };

        /// <summary>Whether one broker has its messages in memory, so that they end with that process.</summary>
        public bool IsInMemory => kind switch
        {
            Transient or DirectReply => true,
            Native or Declared or Temporary or Delay or DeadLetters or Subscription or ShareGroup => false,
        };

        /// <summary>Whether it belongs to a virtual host, and so has RabbitMQ's names and defaults.</summary>
        public bool IsDeclared => kind switch
        {
            Declared or Delay or Transient or DirectReply => true,
            Native or Temporary or DeadLetters or Subscription or ShareGroup => false,
        };

        /// <summary>Whether it is a secret address of one consumer, which no metadata record or ACL covers.</summary>
        public bool IsReplyAddress => kind switch
        {
            DirectReply => true,
            Native or Declared or Temporary or Delay or Transient or DeadLetters or Subscription or ShareGroup => false,
        };

        /// <summary>
        /// Whether its messages only wait to be routed when they are due, which dead-letters them. No client writes to
        /// it or consumes from it.
        /// </summary>
        public bool RoutesWhenDue => kind switch
        {
            Delay => true,
            Native or Declared or Temporary or Transient or DirectReply or DeadLetters or Subscription
                or ShareGroup => false,
        };
    }

    extension(QueueState state)
    {
        public bool IsDeleting => state switch
        {
            QueueState.Deleting => true,
            QueueState.Live or QueueState.Copying or QueueState.Restoring => false,
        };

        public bool IsRestoring => state switch
        {
            QueueState.Restoring => true,
            QueueState.Live or QueueState.Copying or QueueState.Deleting => false,
        };

        /// <summary>Whether its jobs are still arriving from elsewhere, so that no consumer is expected yet.</summary>
        public bool IsFilling => state switch
        {
            QueueState.Copying or QueueState.Restoring => true,
            QueueState.Live or QueueState.Deleting => false,
        };
    }

    extension(QueueDeclaration queue)
    {
        /// <summary>The rules that its arguments and policies give, before any config overrides them.</summary>
        public QueueRules DeclaredRules => new RuleResolver(queue).Resolve();

        /// <summary>The values that its arguments and policies give its configs, unless those are overridden.</summary>
        public Dictionary<string, string> ImpliedConfigs =>
            queue.Settings.ToConfigs().ToDictionary(each => each.Config, each => each.Value);

        /// <summary>The policy that has set its dead-letter exchange; null if none has.</summary>
        public PolicyDeclaration? DeadLetterPolicy => queue.Settings.PolicyOf(RuleResolver.Exchange);

        /// <summary>The user on whose behalf its dead letters are published.</summary>
        public string DeadLetterCreator => queue.DeadLetterPolicy?.Creator ?? queue.Creator;

        /// <summary>A declaration keeps its kind, so a long-lived object needs no image to know it.</summary>
        public QueueKind Kind =>
            queue.Owner != BrokerId.None ? queue.Topic == TopologyNames.DirectReplyTo ? DirectReply : Transient
            : queue.Name.StartsWith(DelayQueues.Prefix, StringComparison.Ordinal) ? Delay
            : !queue.IsNative ? Declared
            : GeneratedTopics.IsTemporary(queue.Topic) ? Temporary
            : Native;
    }
}
