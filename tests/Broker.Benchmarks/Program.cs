using BenchmarkDotNet.Running;
using Broker.Benchmarks.AmqpLinks;
using Broker.Benchmarks.Clients;
using Broker.Benchmarks.Disks;
using Broker.Benchmarks.Groups;
using Broker.Benchmarks.Metadata;
using Broker.Benchmarks.Neighbours;
using Broker.Benchmarks.Queues;
using Broker.Benchmarks.Quorum;
using Broker.Benchmarks.Rabbit;
using Broker.Benchmarks.Replication;
using Broker.Benchmarks.Sdk;

// What a cluster does is measured over seconds, not by the benchmark runner.
if (args is ["replication", .. string[] load])
    return await ClusterLoad.RunAsync(load);

// What many idle groups cost, likewise.
if (args is ["scale", .. string[] scale])
    return await ScaleLoad.RunAsync(scale);

// What the metadata group does, likewise.
if (args is ["metadata", .. string[] records])
    return await QuorumLoad.RunAsync(records);

// What DotNext's engine does without our room around it.
if (args is ["engine", .. string[] engine])
    return await EngineLoad.RunAsync(engine);

// What our SDK's users see while brokers restart: started by scripts/bench pauses.
if (args is ["pauses", .. string[] probe])
    return await PauseProbe.RunAsync(probe);
if (args is ["topics", .. string[] topics])
    return await TopicProbe.RunAsync(topics);

// What many groups of consumers cost: started by scripts/bench groups.
if (args is ["groups", .. string[] groups])
    return await GroupLoad.RunAsync(groups);

// The SDK beside Confluent.Kafka: started by scripts/bench sdk.
if (args is ["sdk", ..])
    StreamProcessing.Librdkafka.UseBundled();
if (args is ["sdk", "start"])
    return await ClusterStart.RunAsync();
if (args is ["sdk", "handlers"])
    return await HandlerComparison.RunAsync();
if (args is ["sdk", "pipeline"])
    return await PipelineComparison.RunAsync();
if (args is ["sdk", "idle", string idle])
    return await IdleComparison.RunAsync(idle);
if (args is ["sdk", "throughput", string servers, string count])
    return await ThroughputComparison.RunAsync(servers, int.Parse(count));
if (args is ["sdk", "failover", string brokers, .. string[] processIds])
    return await FailoverComparison.RunAsync(brokers, [.. processIds.Select(int.Parse)]);

// Load from RabbitMQ's clients: started by scripts/bench.
if (args is ["rabbitmq", .. string[] rabbit])
    return await RabbitLoad.RunAsync(rabbit);
if (args is ["declarations", string declared, string repetitions, string amqpPort])
    return Declarations.Run(declared, int.Parse(repetitions), int.Parse(amqpPort));

// Load over AMQP 1.0, for this broker and RabbitMQ: started by scripts/bench.
if (args is ["amqp", string url, string address, string messages])
    return await AmqpLoad.RunAsync(url, address, int.Parse(messages));

// Ordered groups, priorities and selectors: started by scripts/bench queues.
if (args is ["queue-rates", string cluster, string jobs])
    return await QueueRates.RunAsync(cluster, int.Parse(jobs));
if (args is ["queue-latency", string broker, string listener])
    return await BacklogLatency.RunAsync(broker, listener);

// Operations beside idle resources: started by scripts/bench neighbours.
if (args is ["neighbours", string executable, .. string[] only])
    return await NeighbourTable.RunAsync(executable, only);

// What a disk does, likewise.
if (args is ["flush-layout", .. string[] rest])
    return FlushLayout.Run(rest);
if (args is ["log", .. string[] logs])
    return LogLoad.Run(logs);
BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);
return 0;
