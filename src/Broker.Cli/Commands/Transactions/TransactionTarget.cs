using System.CommandLine;
using Broker.Model;

namespace Broker.Cli.Commands.Transactions;

/// <summary>A command's transactional id, or else its <c>--partition</c>.</summary>
internal sealed class TransactionTarget
{
    private readonly Argument<string?> _id = new("transactional-id")
    {
        Description = "The transactional id",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _partition = new("--partition");

    /// <param name="meaning">What the command does with a partition.</param>
    public TransactionTarget(Command command, string meaning)
    {
        _partition.Description = $"{meaning}: {PartitionName.Description}";
        command.Arguments.Add(_id);
        command.Options.Add(_partition);
    }

    /// <summary>The id is null if a partition was given.</summary>
    public (string? Id, TopicPartition Partition) Read(ParseResult parsed)
    {
        switch (parsed.GetValue(_id), parsed.GetValue(_partition))
        {
            case ({ Length: > 0 } id, null):
                return (id, default);
            case (null, { } name):
                (string topic, int index) = PartitionName.Parse(name);
                return (null, new TopicPartition(topic, index));
            default:
                throw new UsageException("specify either a transactional id or --partition");
        }
    }
}
