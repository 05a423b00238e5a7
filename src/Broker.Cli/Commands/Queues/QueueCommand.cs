using System.CommandLine;
using Broker.Cli.Commands.Groups;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue</c></summary>
internal sealed class QueueCommand : Command
{
    public QueueCommand()
        : base("queue", "Inspect, configure and consume work queues (share groups), and redrive their dead letters")
    {
        Add(new ListQueuesCommand());
        Add(new DescribeQueueCommand());
        Add(new ConfigureQueueCommand());
        Add(new ConsumeQueueCommand());
        Add(new RedriveCommand());
        Add(new ResetGroupCommand(isQueue: true));
        Add(new DeleteQueueCommand());
    }
}
