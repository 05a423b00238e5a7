namespace Broker.Protocol.Admin.Replicas;

internal sealed record DescribeReplicationRequest(string Topic);
