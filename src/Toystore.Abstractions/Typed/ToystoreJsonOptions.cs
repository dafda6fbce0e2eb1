using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Toystore;

/// <summary>
/// The JSON settings of the <see cref="IToystore"/> that <c>AddToystore</c> or <c>AddToystoreClient</c> registers. Set them with
/// <c>services.Configure&lt;ToystoreJsonOptions&gt;</c>.
/// </summary>
public sealed class ToystoreJsonOptions
{
    /// <summary>The options with which objects are serialized; null for <see cref="JsonSerializerOptions.Web"/>.</summary>
    public JsonSerializerOptions? SerializerOptions { get; set; }

    /// <summary>True to turn on <see cref="IToystore.StringsAsJson"/>, to share keys with programs built before 0.6.0.</summary>
    public bool StringsAsJson { get; set; }

    /// <summary>Returns a store with the application's options, if it has any, and gives it the application's logger.</summary>
    internal static IToystore ApplyTo(IToystore store, IServiceProvider services)
    {
        IHasOrigin.Of(store)?.LogTo(services);
        var options = services.GetService<IOptions<ToystoreJsonOptions>>()?.Value;
        if (options?.SerializerOptions is { } serializer)
        {
            store = store.WithJsonOptions(serializer);
        }

        return options is { StringsAsJson: true } ? store.WithStringsAsJson() : store;
    }
}
