using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Programs;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>
/// What a scenario works with. Each call logs in as a new user who has only the given ACLs. It enters through a broker
/// that is neither the metadata leader nor the coordinator of the scenario's group, unless the client routes it.
/// </summary>
/// <param name="Name">The name of the scenario's topic, group and other resources.</param>
/// <param name="Root">A client with all ACLs, to prepare calls and to observe their effects.</param>
internal sealed record AdminScenario(string Name, ProductionCluster Profile, BrokerClient Root, AdminCoverage Coverage)
{
    public const int Partitions = 3;

    /// <summary>What <see cref="FillAsync"/> writes: two records to each partition.</summary>
    public const int Records = 2 * Partitions;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The standard input of commands.</summary>
    public string Input { get; init; } = "";

    public TopicPartition First => new(Name, 0);

    /// <summary>Brokers apply a change at different times, so an effect is polled for.</summary>
    public static async Task ExpectAsync<T>(T expected, Func<Task<T>> read)
    {
        using CancellationTokenSource limit = new(Limit);
        T actual;
        while (!Equals(expected, actual = await read()) && !limit.IsCancellationRequested)
            await Task.Delay(TimeSpan.FromMilliseconds(100), Token);
        Assert.Equal(expected, actual);
    }

    public static Dictionary<string, string?> Config(string key, string? value) => new() { [key] = value };

    /// <param name="line">Arguments, separated by spaces.</param>
    /// <returns>What the command printed.</returns>
    public async Task<string> CliAsync(string line, params Grant[] grants)
    {
        string file = Path.Combine(Profile.Folder, $"{Name}.properties");
        (_, ClientOptions user) = await LogInAsync(grants);

        // Beside five busy brokers, a new process can need more than the default 5 s for its first TLS connection.
        const string Timeout = "socket.connection.setup.timeout.ms=60000\n";
        await File.WriteAllTextAsync(file, Timeout + ProgramEnvironment.Profile(user), Token);
        List<string> words = [.. line.Split(' ')];
        words.InsertRange(words.Contains("--") ? words.IndexOf("--") : words.Count, ["--profile", file]);
        string printed = await Tool.RunAsync("timeout", ["180", Tree.Broker, .. words], Input);
        Coverage.Add($"broker {line}", user);
        return printed;
    }

    public async Task<JsonNode> HttpAsync(string call, object? body, params Grant[] grants)
    {
        (Node entry, ClientOptions user) = await LogInAsync(grants);
        using HttpClient http = Profile.Http(entry, user);
        JsonNode response = await http.CallAsync(call, body, Token);
        Coverage.Add(call, user);
        return response;
    }

    public async Task SdkAsync(Func<BrokerClient, Task> call, params Grant[] grants)
    {
        await using BrokerClient client = BrokerClient.Create((await LogInAsync(grants)).User);
        await call(client);
    }

    public async Task<T> SdkAsync<T>(Func<BrokerClient, Task<T>> call, params Grant[] grants)
    {
        await using BrokerClient client = BrokerClient.Create((await LogInAsync(grants)).User);
        return await call(client);
    }

    /// <summary>Unlike the SDK, which would send the operation to the metadata leader.</summary>
    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, params Grant[] grants)
        where TRequest : class
        where TResponse : class => await RunAsAsync((await LogInAsync(grants)).User, operation, request);

    public async Task<TResponse> RunAsAsync<TRequest, TResponse>(
        ClientOptions user, AdminOperation<TRequest, TResponse> operation, TRequest request)
        where TRequest : class
        where TResponse : class
    {
        AdminRequest message = new()
        {
            Operation = operation.Name,
            TimeoutMs = (int)Limit.TotalMilliseconds / 2,
            Body = JsonSerializer.SerializeToUtf8Bytes(request, operation.Request),
            Payload = (request as IAdminPayload)?.Payload,
        };
        await using BrokerClient client = BrokerClient.Create(user);
        AdminResponse response = await SendAsync(client, message);
        Assert.True(response.ErrorCode == ErrorCode.None, $"{operation.Name}: {response.ErrorMessage}");
        Coverage.Add($"operation {operation.Name}", user);
        return JsonSerializer.Deserialize(response.Body.Span, operation.Response)!;
    }

    public Task<TResponse> SendAsync<TResponse>(IRequestFor<TResponse> request, params Grant[] grants)
        where TResponse : class, IResponse, new() => SdkAsync(client => SendAsync(client, request), grants);

    public async Task CreateFilledTopicAsync()
    {
        await Root.Admin.CreateTopicAsync(Name, new() { Partitions = Partitions }, Token);
        await FillAsync();
    }

    public Task FillAsync() => HttpAsync(
        $"POST topics/{Name}/records",
        new { records = Enumerable.Range(0, Records).Select(i => new { value = $"{i}", partition = i % Partitions }) },
        Grant.Topic(Name, Model.Acls.AclOperation.Write));

    public Task ExpectTopicAsync(string topic, int? partitions) => ExpectAsync(partitions, async () =>
        (await Root.Admin.ListTopicsAsync(Token)).FirstOrDefault(each => each.Name == topic)?.Partitions.Count);

    public Task ExpectConfigAsync(ConfigResourceType type, string name, string key, string value) => ExpectAsync(
        value,
        async () => (await Root.Configs.DescribeAsync(type, name, Token)).FirstOrDefault(at => at.Name == key)?.Value);

    public async Task<long> SumOffsetsAsync(string topic, StartPosition position)
    {
        var partitions = Enumerable.Range(0, Partitions).Select(index => new TopicPartition(topic, index));
        return (await Root.Partitions.ListOffsetsAsync(partitions, position, token: Token)).Values.Sum(at => at.Value);
    }

    public async Task<Node> FindEntryAsync()
    {
        BrokerId leader = (await Root.Admin.DescribeClusterAsync(Token)).Controller;
        FindCoordinatorResponse? found = null;
        await ExpectAsync(ErrorCode.None, async () =>
            (found = await SendAsync(Root, new FindCoordinatorRequest { CoordinatorKeys = { Name } }))
                .Coordinators[0].ErrorCode);
        return Profile.Cluster.Nodes.Last(
            node => node.IsRunning && node.Id != leader.Value && node.Id != found!.Coordinators[0].NodeId.Value);
    }

    // Once every broker knows the new user, it has also applied all earlier metadata changes.
    public async Task<(Node Entry, ClientOptions User)> LogInAsync(params Grant[] grants)
    {
        ClientOptions user = await Profile.AddUserAsync($"{Name}-{Guid.NewGuid():N}", grants, Token);
        Node entry = await FindEntryAsync();
        return (entry, user with { BootstrapServers = [entry.Addresses.ClientAdvertised] });
    }

    public static async Task<TResponse> SendAsync<TResponse>(BrokerClient client, IRequestFor<TResponse> request)
        where TResponse : class, IResponse, new()
    {
        BrokerConnection connection = await client.Connections.GetAsync(client.Options.BootstrapServers[0], Token);
        return await connection.SendAsync(request, Limit, Token);
    }
}
