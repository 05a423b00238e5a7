using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// AlterReplicaLogDirs, versions 1 and 2. A broker has one directory, so nothing moves. kafka-reassign-partitions sends
/// it for every file that names directories, such as its own rollback file.
/// </summary>
internal sealed class AlterReplicaLogDirsHandler(LogDirService logDirs)
    : MessageHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(ApiKey.AlterReplicaLogDirs)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse> exchange, RequestContext context)
    {
        IEnumerable<(TopicPartition, string)> assignments =
            from directory in exchange.Request.Dirs
            from topic in directory.Topics
            from index in topic.Partitions
            select (new TopicPartition(topic.Name, index), directory.Path);
        foreach (var topic in logDirs.Assign(context.Call, assignments).GroupBy(each => each.Key.Topic))
        {
            AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult result = exchange.Response.Results.Add();
            result.TopicName = topic.Key;
            foreach ((TopicPartition partition, ErrorCode error) in topic)
                result.Partitions.Add(new() { PartitionIndex = partition.Partition, ErrorCode = error });
        }

        return ValueTask.FromResult(true);
    }
}
