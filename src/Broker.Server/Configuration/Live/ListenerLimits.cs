namespace Broker.Server.Configuration.Live;

/// <summary>The connection limits that are also dynamic configs of the form <c>listener.name.NAME.KEY</c>.</summary>
internal static class ListenerLimits
{
    /// <summary>Stands for the limit of any listener, in the log.</summary>
    public static SettingDefinition Connections { get; } =
        Find($"listener.name.NAME.{Settings.Connections.Key}")!.Definition;

    public static DynamicSetting? Find(string key)
    {
        if (key.Split('.', 4) is not ["listener", "name", var listener, var rest]
            || Array.Find([Settings.Connections, Settings.ConnectionRate], each => each.Key == rest) is not { } limit)
        {
            return null;
        }

        var setting = new Setting<int>(key, null, limit.Allowed, $"Like {rest}, for one listener.", limit.Read);
        return new(setting, DynamicScope.PerBroker, new(setting, SettingRole.Local, DynamicScope.PerBroker)
        {
            Apply = (options, value) => options with
            {
                Connections = options.Connections with
                {
                    OfListeners = options.Connections.OfListeners.SetItem((listener, rest), (int)value),
                },
            },
        });
    }
}
