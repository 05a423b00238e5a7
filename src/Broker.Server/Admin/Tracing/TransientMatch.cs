using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Tracing;
using Broker.Server.Queues;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing;

namespace Broker.Server.Admin.Tracing;

/// <summary>A matching message of a transient queue, with the state that its owner reported.</summary>
internal sealed record TransientMatch(QueueDeclaration Queue, TracedRecord Record, JobDetail Job, long DeliverAt)
{
    public static TransientMatch Of(QueueDeclaration queue, IncomingRecord record, JobDetail job) => new(
        queue, FoundRecord.Describe(queue.Topic, record, isDelayed: false), job,
        JobBrowser.DueOf(record, holdsDelays: false));
}
