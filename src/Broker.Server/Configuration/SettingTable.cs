namespace Broker.Server.Configuration;

/// <summary>The settings that one class declares. Only that class's static initializer adds to it.</summary>
internal sealed class SettingTable
{
    private readonly List<SettingDeclaration> _declarations = [];

    public IReadOnlyList<SettingDeclaration> Declarations => _declarations;

    /// <summary>For the properties of <see cref="BrokerOptions"/> itself.</summary>
    public SettingSection<BrokerOptions> Root => new(this, options => options, (_, changed) => changed);

    public void Add(SettingDeclaration declaration) => _declarations.Add(declaration);
}

/// <summary>A part of <see cref="BrokerOptions"/> that settings of a table change.</summary>
internal sealed record SettingSection<TPart>(
    SettingTable Table, Func<BrokerOptions, TPart> Of, Func<BrokerOptions, TPart, BrokerOptions> With);
