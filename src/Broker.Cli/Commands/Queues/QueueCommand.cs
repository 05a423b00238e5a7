using System.CommandLine;
using Broker.Cli.Commands.Exchanges;
using Broker.Cli.Commands.Groups;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue</c></summary>
internal sealed class QueueCommand : Command
{
    public QueueCommand()
        : base("queue", "Create, inspect and consume work queues and share groups, and redrive their dead letters")
    {
        Add(new CreateQueueCommand());
        Add(new DeclareQueueCommand());
        Add(new ListQueuesCommand());
        Add(new DescribeQueueCommand());
        Add(new ConfigureQueueCommand());
        Add(new ConsumeQueueCommand());
        Add(new PeekQueueCommand());
        Add(new PurgeQueueCommand());
        Add(new TrimQueueCommand());
        Add(new ReleaseJobsCommand());
        Add(new RedriveCommand());
        Add(new ResetGroupCommand(isQueue: true));
        Add(new DeleteQueueCommand());
    }
}
