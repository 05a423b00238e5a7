namespace Broker.Chaos.Programs;

internal enum DestinationType
{
    Topic,
    Queue,
    Exchange,
}

/// <summary>The input and output of a program that has one result for each input record.</summary>
/// <param name="Input">Null if only a command provides the input.</param>
/// <param name="Output">Null if <see cref="Results"/> is set.</param>
internal sealed record Pipeline(string? Input, string? Output, RecordIds Ids)
{
    public DestinationType InputType { get; init; }

    public DestinationType OutputType { get; init; }

    public string RoutingKey { get; init; } = "";

    /// <summary>A shell command that sends the input records.</summary>
    public string? Feed { get; init; }

    /// <summary>A shell command that prints the ids that the program has processed.</summary>
    public string? Results { get; init; }

    /// <summary>A shell command that prints the ids that the program has saved, and so must publish.</summary>
    public string? Expected { get; init; }

    /// <summary>The shell commands that stop and start a dependency, such as the database; or null.</summary>
    public (string Stop, string Start)? Dependency { get; init; }

    public bool FeedsEachRecord => UserCommand.IdPlaceholder().IsMatch(Feed ?? "");

    public string InputName => Expected is not null ? "--expected" : Input ?? "--feed";

    public string OutputName => Output ?? "--results";
}
