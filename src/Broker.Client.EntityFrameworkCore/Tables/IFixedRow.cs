using System.ComponentModel;

namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>
/// A row that is never changed while a context tracks it, so it has nothing to report. A model that tracks changes by
/// notifications or proxies requires these events of every entity.
/// </summary>
internal interface IFixedRow : INotifyPropertyChanging, INotifyPropertyChanged
{
    event PropertyChangingEventHandler? INotifyPropertyChanging.PropertyChanging { add { } remove { } }

    event PropertyChangedEventHandler? INotifyPropertyChanged.PropertyChanged { add { } remove { } }
}
