using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Rendering;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.Components.Web.HtmlRendering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using MudBlazor.Services;

namespace Toystore.Tests.Server.Console;

/// <summary>A part of the console on a page that draws it again whenever a test wants, with or without other parameters.</summary>
internal sealed class DrawnPart : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly HtmlRenderer _renderer;
    private readonly Dictionary<string, object?> _parameters;
    private HtmlRootComponent _drawn;
    private Page? _page;

    private DrawnPart(IToystore store, Dictionary<string, object?> parameters)
    {
        _services = new ServiceCollection()
            .AddSingleton(store)
            .AddSingleton<Toystore.Server.Console.Visitor>()
            .AddSingleton(TimeProvider.System)
            .AddLogging()
            .AddMudLocalization()
            .BuildServiceProvider();
        _renderer = new HtmlRenderer(_services, NullLoggerFactory.Instance);
        _parameters = parameters;
    }

    public static async Task<DrawnPart> DrawAsync<TPart>(IToystore store, Dictionary<string, object?> parameters)
        where TPart : IComponent
    {
        var part = new DrawnPart(store, parameters);
        var page = ParameterView.FromDictionary(
            new Dictionary<string, object?> { [nameof(Page.Part)] = part, [nameof(Page.Kind)] = typeof(TPart) }
        );
        part._drawn = await part._renderer.Dispatcher.InvokeAsync(() => part._renderer.RenderComponentAsync<Page>(page));
        return part;
    }

    /// <summary>Draws the page again, with another value of a parameter if one is named.</summary>
    public Task DrawAgainAsync(string? parameter = null, object? value = null)
    {
        if (parameter is not null)
        {
            _parameters[parameter] = value;
        }

        return _renderer.Dispatcher.InvokeAsync(() => _page!.Draw());
    }

    /// <summary>What is to be seen now, as HTML.</summary>
    public Task<string> HtmlAsync() => _renderer.Dispatcher.InvokeAsync(_drawn.ToHtmlString);

    public async ValueTask DisposeAsync()
    {
        await _renderer.DisposeAsync();
        await _services.DisposeAsync();
    }

    private sealed class Page : ComponentBase
    {
        [Parameter]
        public DrawnPart Part { get; set; } = null!;

        [Parameter]
        public Type Kind { get; set; } = null!;

        public void Draw() => StateHasChanged();

        protected override void OnInitialized() => Part._page = this;

        protected override void BuildRenderTree(RenderTreeBuilder builder)
        {
            builder.OpenComponent(0, Kind);
            builder.AddMultipleAttributes(1, Part._parameters!);
            builder.CloseComponent();
        }
    }
}
