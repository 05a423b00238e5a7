namespace Broker.Workflows.Setup;

internal sealed record PlanOptions
{
    public SetupScope Scope { get; init; } = SetupScope.Everything;

    /// <summary>Whether to delete the resources that the file's sections do not list.</summary>
    public bool Prune { get; init; }

    /// <summary>Whether a topic that the file declares as a queue becomes one.</summary>
    public bool ConvertsTopics { get; init; }

    /// <summary>Whether an import may leave out what could lose messages, as in a cluster for trials.</summary>
    public bool AcceptsOmissions { get; init; }

    public LossConsent Consent { get; init; } = LossConsent.None;

    /// <summary>The existing users whose passwords to set, or *.</summary>
    public string[] Rotate { get; init; } = [];

    /// <summary>The caller's user name; null if a token or certificate decides it.</summary>
    public string? Caller { get; init; }

    /// <summary>False in a broker, whose files and environment a setup file must not reach.</summary>
    public bool ReadsPasswords { get; init; } = true;

    /// <inheritdoc cref="ClusterState.Progress"/>
    public Action<string> Progress { get; init; } = _ => { };

    public Func<string, string?> Variables { get; init; } = Environment.GetEnvironmentVariable;
}
