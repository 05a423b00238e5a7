using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// DescribeLogDirs, versions 1 to 5: this broker's single data directory and its replicas. A replica's size is that of
/// its log files. The offset lag is always 0, and there are no future replicas.
/// </summary>
internal sealed class DescribeLogDirsHandler(LogDirService logDirs)
    : MessageHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>(ApiKey.DescribeLogDirs)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<DescribeLogDirsRequest, DescribeLogDirsResponse> exchange, RequestContext context)
    {
        (exchange.Response.ErrorCode, LogDirService.LogDir? directory) = logDirs.Describe(
            context.Call,
            exchange.Request.Topics?.SelectMany(
                topic => topic.Partitions.Select(index => new TopicPartition(topic.Topic, index))));
        if (directory is null)
            return ValueTask.FromResult(true);

        DescribeLogDirsResponse.DescribeLogDirsResult result = exchange.Response.Results.Add();
        (result.LogDir, result.IsCordoned) = (directory.Path, directory.IsCordoned);
        (result.TotalBytes, result.UsableBytes) = directory.Space;
        foreach (IGrouping<string, (int Index, long Bytes)> replicas in directory.Replicas)
        {
            DescribeLogDirsResponse.DescribeLogDirsTopic topic = result.Topics.Add();
            topic.Name = replicas.Key;
            foreach ((int index, long bytes) in replicas)
                topic.Partitions.Add(new() { PartitionIndex = index, PartitionSize = bytes });
        }

        return ValueTask.FromResult(true);
    }
}
